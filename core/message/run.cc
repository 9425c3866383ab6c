// The fields of a run are in command_fields.h, and command.cc writes and reads the command itself.
#include "core/message/run.h"

#include <algorithm>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_fields.h"

namespace causeway {

void append_run_message(const RunMessage& message, std::string& out) { flat::write(message, out); }
void append_run_routed(const RunRouted& routed, std::string& out) { flat::write(routed, out); }

bool next_run_message(ByteReader& in, RunMessage& out) {
    return !in.at_end() && flat::read<flat::Refuse::kOverflow>(in, out);
}

bool next_run_routed(ByteReader& in, RunRouted& out) {
    return !in.at_end() && flat::read<flat::Refuse::kOverflow>(in, out);
}

RunReader::RunReader(const CommandHeader& header, const PublishRun& run)
    : header_(header),
      messages_(run.messages),
      routed_(run.routed),
      of_version_5_(run.of_version_5) {
    header_.kind = CommandKind::kPublish;
    publish_.epoch = run.epoch;
    publish_.client_id = run.client_id;
    publish_.topic = run.topic;
    publish_.username = run.username;
    publish_.peer_host = run.peer_host;
    publish_.device = run.device;
    publish_.cover = run.cover;
    publish_.at_home = run.at_home;
    publish_.holder = run.tenant_and_member;
}

bool RunReader::next() {
    RunMessage message;
    if (!next_run_message(messages_, message)) {
        return false;
    }
    header_.seq += begun_ ? 1 : 0;
    header_.behind += begun_ ? 1 : 0;
    repeats_topic_ = begun_ && message.topic.empty();
    begun_ = true;
    if (!message.topic.empty()) {
        publish_.topic = message.topic;
    }
    publish_.body = message.body;
    publish_.expiry_s = message.expiry_s;
    publish_.retain = message.retain;
    if (of_version_5_) {
        publish_.packet_id = message.packet_id;
        publish_.resent = message.resent;
    }
    RunRouted routed;
    const bool is_routed = next_run_routed(routed_, routed);
    publish_.outputs = is_routed ? routed.outputs : std::string_view{};
    publish_.rule_version = is_routed ? routed.rule_version : 0;
    return true;
}

void set_range(CommandResult& result, std::uint64_t count) {
    if (count > 1) {
        ByteWriter(result.detail).varint(count);
    }
}

void set_reason(CommandResult& result, std::string_view outputs) {
    ByteReader in(outputs);
    if (RouteOutput first; is_rejected(outputs) && next_route_output(in, first)) {
        result.detail.assign(1, '\1').append(first.key);
    }
}

std::uint64_t range_of(const CommandResult& result) {
    return std::max<std::uint64_t>(ByteReader(result.detail).varint(), 1);
}

}  // namespace causeway
