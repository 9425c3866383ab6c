// Reads a stream's records as messages, to try rules on past data. It blocks on the HTTP API; one
// thread.
#pragma once

#include "gateway/program/cli/rules/rules_offline.h"

namespace causeway::root {

// Effect: calls `each` with the records of `arguments.stream` that are there now. The partitions
// are merged by time, because rules with memory have one clock. About 64 MiB are held, and at least
// one record of each partition. False: not all could be read, and why was printed.
bool read_stream_history(const RulesArguments& arguments, const EachMessage& each);

}  // namespace causeway::root
