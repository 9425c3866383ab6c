#include "gateway/queues/client/older_level.h"

#include <utility>
#include <vector>

#include "core/message/output.h"

namespace causeway::queues {
namespace {

void encode_older(std::string_view, const auto&, std::string&) {}

void encode_older(std::string_view queue, const mq::Send& send, std::string& out) {
    if (send.messages.size() != 1 || !send.creates) {
        return;
    }
    const mq::Message& one = send.messages.front();
    if (one.tags.empty() && one.attributes.empty() && one.deduplication_id.empty()) {
        encode(CommandHeader{}, QueueSend{queue, one.key, one.body, one.delay_s.value_or(0)}, out);
    }
}

void encode_older(std::string_view queue, const mq::Receive& receive, std::string& out) {
    if (receive.tags.empty() && receive.visibility_timeout_s != 0U) {
        encode(CommandHeader{},
               QueueReceive{queue, receive.max, receive.visibility_timeout_s.value_or(0)}, out);
    }
}

// Effect: they ask what comes nearest below kLevelOfEarlierReceipts. False: they did already.
bool keep_to_latest_leases(std::vector<mq::Receipt>& receipts) {
    using Action = mq::Receipt::Action;
    bool changed = false;
    for (mq::Receipt& receipt : receipts) {
        changed = changed || receipt.may_be_earlier();
        if (receipt.action == Action::kDelete) {
            receipt.action = Action::kAcknowledgeLate;
        } else if (receipt.action == Action::kHide) {
            receipt.action = receipt.seconds == 0 ? Action::kRelease : Action::kExtend;
        }
    }
    return changed;
}

void encode_older(std::string_view queue, const mq::Settle& settle, std::string& out) {
    if (mq::Settle strict = settle; keep_to_latest_leases(strict.receipts)) {
        mq::encode(CommandHeader{}, mq::Command{queue, std::move(strict)}, out);
        return;
    }
    QueueAck ack{queue, {}};
    for (const mq::Receipt& receipt : settle.receipts) {
        if (receipt.action != mq::Receipt::Action::kAcknowledge || !settle.sends.empty()) {
            return;
        }
        ack.receipts.push_back({receipt.n, receipt.lease});
    }
    if (!ack.receipts.empty()) {
        encode(CommandHeader{}, ack, out);
    }
}

}  // namespace

std::string older_command(std::string_view command) {
    ByteReader in(command);
    CommandHeader header;
    mq::Command read;
    std::string older;
    if (decode_header(in, header) && decode(in, read)) {
        std::visit([&](const auto& action) { encode_older(read.name, action, older); },
                   read.action);
    }
    return older;
}

mq::Answer answer_of_older(CommandKind kind, std::string_view detail, std::string& messages) {
    mq::Answer answer;
    ByteReader in(detail);
    if (kind == CommandKind::kQueueSend) {
        answer.outcomes.push_back({{}, false, in.varint()});
    } else if (kind == CommandKind::kQueueAck) {
        for (const char code : detail) {
            const bool done = static_cast<ResultCode>(code) == ResultCode::kOk;
            answer.outcomes.push_back({done ? mq::Fault::kNone : mq::Fault::kBadReceipt});
        }
    } else {
        answer.due_in_ms = in.varint();
        for (QueueMessage one; next_queue_message(in, one);) {
            mq::Held held{one.n,
                          one.lease,
                          mq::Standing::kLeased,
                          one.sent_at,
                          one.first_received_at,
                          one.visible_at,
                          one.receive_count,
                          {}};
            held.message.body = one.body;
            held.message.key = one.key;
            held.message.tags = one.tags;
            held.message.topic = one.topic;
            held.message.client_id = one.client_id;
            held.message.reason = one.reason;
            held.message.first_sent_at = one.sent_at;
            mq::append(held, messages);
        }
        answer.messages = messages;
        answer.more = !messages.empty();
    }
    return answer;
}

}  // namespace causeway::queues
