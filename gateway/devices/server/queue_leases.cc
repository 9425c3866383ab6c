#include "gateway/devices/server/queue_leases.h"

#include <algorithm>
#include <span>

#include "core/message/topic.h"
#include "core/queue/command.h"

namespace causeway::net {
namespace {

constexpr std::size_t kReceiptsMax = 256;

using EndedLeases = std::span<const std::pair<QueueReceipt, bool>>;

std::string_view consumer_name(std::string_view client_id) {
    std::string_view name = client_id.substr(0, mq::kConsumerBytesMax);
    while (!valid_utf8(name)) {
        name.remove_suffix(1);
    }
    return name;
}

std::string settle_command(std::string_view queue, EndedLeases ended) {
    using Action = mq::Receipt::Action;
    mq::Settle settle;
    for (const auto& [receipt, done] : ended) {
        // Late, too: an MQTT client can neither extend a lease nor learn that it has ended.
        settle.receipts.push_back({receipt.n, receipt.lease,
                                   done ? Action::kAcknowledgeLate : Action::kRelease, 0,
                                   done ? "" : "the MQTT client left or could not take it"});
    }
    std::string bytes;
    mq::encode(CommandHeader{}, mq::Command{queue, std::move(settle)}, bytes);
    return bytes;
}

}  // namespace

std::string QueueLeases::Question::command(std::uint32_t max, std::string_view client_id) const {
    std::string bytes;
    mq::Receive receive;
    receive.max = max;
    receive.consumer = consumer_name(client_id);
    mq::encode(CommandHeader{}, mq::Command{queue, std::move(receive)}, bytes);
    return bytes;
}

QueueLeases::Answer QueueLeases::read(const Question& question, ResultCode code,
                                      std::string_view detail) {
    Answer out;
    mq::Answer answer;
    if (code != ResultCode::kOk || !mq::decode(detail, answer)) {
        return out;
    }
    out.due_in = answer.more ? 1 : answer.due_in_ms;
    for (const mq::Held& held : mq::messages_of(answer.messages)) {
        const mq::Message& sent = held.message;
        const QueueMessage message{
            held.n,          held.lease,         held.sent_at, held.first_received_at,
            held.visible_at, held.receive_count, sent.key,     sent.topic,
            sent.client_id,  sent.reason,        sent.tags,    sent.body};
        out.messages.push_back(
            {question.queue, question.set, message, sent.attributes, question.at + answer.number});
    }
    return out;
}

void QueueLeases::end(session::QueueDelivery delivery, bool done) {
    ended_[{delivery.set, std::move(delivery.queue)}].emplace_back(delivery.receipt, done);
}

std::vector<std::pair<GroupId, std::string>> QueueLeases::take_commands() {
    std::vector<std::pair<GroupId, std::string>> commands;
    for (const auto& [to, all] : ended_) {
        for (std::size_t at = 0; at < all.size(); at += kReceiptsMax) {
            const std::size_t count = std::min(kReceiptsMax, all.size() - at);
            commands.emplace_back(to.first,
                                  settle_command(to.second, EndedLeases(all).subspan(at, count)));
        }
    }
    ended_.clear();
    return commands;
}

std::optional<QueueLeases::Moved> QueueLeases::moved(std::string_view detail) {
    mq::Answer answer;
    mq::Command rest;
    if (!mq::decode(detail, answer)) {
        return std::nullopt;
    }
    if (ByteReader in(answer.messages); !decode(in, rest)) {
        return std::nullopt;
    }
    Moved left{rest.name, {}};
    mq::encode(CommandHeader{}, rest, left.command);
    return left;
}

}  // namespace causeway::net
