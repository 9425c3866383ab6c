// What `causeway stream …` and `causeway group …` do by the HTTP API. stream_commands.cc reads
// their command lines. Each returns the exit code.
#pragma once

#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::stream_cli {

using display::Json;
using queue_cli::Call;

// stream_call.cc
int list_streams(const Call& call);
int change_stream(const Call& call);
int show_stream(const Call& call);
int truncate_stream(const Call& call);
int list_groups(const Call& call);
int show_group(const Call& call);
int reset_group(const Call& call);
int erase_group(const Call& call);

// stream_records.cc
int read_records(const Call& call);
int write_record(const Call& call);
int write_lines(const Call& call);

}  // namespace causeway::root::stream_cli
