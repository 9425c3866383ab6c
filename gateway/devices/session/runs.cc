// Publishes at QoS 1 that come in a row become one command, and are answered in ranges
// (core/message/run.h, docs/decisions/0047).
#include <algorithm>
#include <utility>

#include "core/message/run.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

bool Inbound::add_publish_to_run(Context& c, const mqtt::Publish& packet, std::string_view topic,
                                 Effects& out) {
    Effects::Run& run = out.run;
    if (run.core == nullptr) {
        return false;
    }
    RunMessage message;
    if (run.room == 0 || topic != run.topic) {
        const bool at_home = run.core->spread().covers(topic);
        const GroupId set = run.core->home(at_home ? c.client_id : topic);
        const bool same_route = std::exchange(run.at_home, at_home) == at_home;
        if (run.room != 0 && same_route && set == out.submissions.back().set) {
            message.topic = topic;
        } else if (!begin_run(c, set, topic, out)) {
            return false;
        }
        run.topic = topic;
    }
    message.body = out.body;
    message.expiry_s = core_expiry_s_of(packet.properties.message_expiry_interval_s);
    message.packet_id = packet.packet_id;
    message.retain = run.retain = packet.retain;
    message.resent = packet.duplicate;
    append_run_message(message, out.commands);
    Effects::Submission& submission = out.submissions.back();
    submission.size = out.commands.size() - submission.begin;
    // A run that follows another does not grow, since flow control has not yet counted the first.
    const bool ends = submission.size >= kRunBytesMax || out.submissions.size() > 1;
    run.room = ends ? 0 : run.room - 1;
    run.waits = run.room != 0;
    ++receive_quota_used_;
    ++unanswered_publishes_;
    c.count_unanswered_command();
    return true;
}

bool Inbound::begin_run(Context& c, GroupId set, std::string_view topic, Effects& out) {
    out.run.room = out.run.core->run_messages_max(set);
    if (out.run.room == 0) {
        return false;
    }
    PublishRun command;
    command.epoch = c.epoch;
    command.client_id = c.client_id;
    command.of_version_5 = c.terms.version == mqtt::Version::k5;
    command.topic = topic;
    command.at_home = out.run.at_home;
    command.username = c.username;
    command.peer_host = c.peer.host;
    if (c.login_grant) {
        command.device = c.login_grant->encoded_device_for_rules;
    }
    out.submissions.push_back({make_token(Ticket::kPublish, 0), out.commands.size(), 0, {}, set});
    encode(CommandHeader{}, command, out.commands);
    return true;
}

// After one successful PUBACK, the others of its range are copies with another packet id.
void Inbound::on_publish_run_result(Context& c, std::string_view packet_ids, ResultCode code,
                                    Effects& out) {
    ByteReader in(packet_ids);
    const bool ok = code == ResultCode::kOk || code == ResultCode::kNoSubscribers;
    const std::size_t first = out.bytes.size();
    do {
        on_publish_result(c, in.u16(), code, out);
    } while ((!ok || c.commands.closes_after_refusal) && c.online() && !in.at_end());
    const std::size_t count = in.rest().size() / 2;
    if (!c.online() || count == 0) {
        return;
    }
    const std::size_t size = out.bytes.size() - first;
    out.bytes.resize(out.bytes.size() + count * size);
    char* puback = out.bytes.data() + first;
    for (std::size_t i = 0; i < count; ++i) {
        puback = std::copy_n(puback, size, puback + size) - size;
        const std::uint16_t packet_id = in.u16();
        puback[2] = static_cast<char>(packet_id >> 8U);
        puback[3] = static_cast<char>(packet_id);
    }
    c.counters->publishes_ok += count;
    unanswered_publishes_ -= static_cast<std::uint32_t>(count);
    receive_quota_used_ -= static_cast<std::uint32_t>(count);
}

}  // namespace causeway::session
