// The program's log, on standard output by spdlog. Whoever writes a line goes on at once: a thread
// of the log's own waits for standard output, which may be a pipe that nobody empties or a terminal
// that is held.
#pragma once

#include <cstddef>
#include <string>

#include "gateway/program/config/config.h"

namespace causeway::live {
class LogRing;
}

namespace causeway::root {

inline constexpr std::size_t kLogLinesMax = 4096;

// Effect: lines from `level` on are written as "TIME LEVEL TEXT", or as JSON objects with time,
// level and message. Whatever a text quotes of clients, files or other servers, it stays one line
// of valid UTF-8. kLogLinesMax may wait; further ones take the place of the oldest. Before the
// first line and the first thread.
void start_log(const std::string& level, LogFormat format = LogFormat::kText);

// Effect: says on standard error why the hub does not start. It needs no start_log().
void print_refusal(LogFormat format, const std::string& why);

// The newest lines that were written. After start_log().
const live::LogRing& recent_log();

// Effect: logs how many lines were lost since the last call, once the log's queue is not full. Main
// thread.
void tell_lost_lines();

// Effect: returns when the last line is written, or after 2 s if standard output takes none. Any
// thread.
void end_log();

}  // namespace causeway::root
