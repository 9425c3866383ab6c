#include "gateway/devices/coap/exchanges.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::coap {

void Confirmables::send(Message message, std::uint64_t tag, MonoMs now, Datagrams& out) {
    message.type = Type::kConfirmable;
    message.id = take_id();
    line_.push_back({encode(message), message.id, tag});
    if (line_.size() == 1) {
        send_first(now, out);
    }
}

void Confirmables::send_first(MonoMs now, Datagrams& out) {
    repeats_ = 0;
    wait_ms_ = random_.between(2'000, 3'000);
    due_at_ = now + wait_ms_;
    out.push_back(line_.front().datagram);
}

std::optional<std::uint64_t> Confirmables::on_reply(std::uint16_t id, MonoMs now, Datagrams& out) {
    if (line_.empty() || line_.front().id != id) {
        return std::nullopt;
    }
    const std::uint64_t tag = line_.front().tag;
    line_.erase(line_.begin());
    if (!line_.empty()) {
        send_first(now, out);
    }
    return tag;
}

bool Confirmables::on_timer(MonoMs now, Datagrams& out) {
    constexpr int kRepeatsMax = 4;
    if (line_.empty() || now < due_at_) {
        return true;
    }
    if (repeats_++ == kRepeatsMax) {
        line_.clear();
        return false;
    }
    wait_ms_ *= 2;
    due_at_ = now + wait_ms_;
    out.push_back(line_.front().datagram);
    return true;
}

// The hash covers the message id. A client that has restarted may use an id again for another
// request, which must not be lost.
std::optional<Exchanges::Number> Exchanges::begin(const Message& request, std::uint64_t hash,
                                                  MonoMs now, Datagrams& out) {
    const auto seen = std::find(hashes_.rbegin(), hashes_.rend(), hash);
    if (seen != hashes_.rend() && !CAUSEWAY_BUG(kRepeatPublishedTwice)) {
        const Exchange& earlier = *(all_.rbegin() + (seen - hashes_.rbegin()));
        if (now < earlier.at + kLifetimeMs) {
            out.insert(out.end(), earlier.ack.empty() ? 0 : 1, earlier.ack);
            return std::nullopt;
        }
    }
    while (!all_.empty() && (unanswered_.empty() || unanswered_.front() != first_) &&
           (all_.size() >= kRememberedMax || all_.front().at + kLifetimeMs <= now)) {
        all_.pop_front();
        hashes_.pop_front();
        ++first_;
    }
    const bool is_confirmable = request.type != Type::kNonConfirmable;
    if (all_.size() >= kRememberedMax ||
        unanswered_.size() + confirmables_.size() >= kUnansweredMax) {
        // A confirmable one comes again, and an answer now might be overtaken by that one's.
        if (!is_confirmable) {
            out.push_back(encode(
                {Type::kNonConfirmable, code_of(429), confirmables_.take_id(), request.token}));
        }
        return std::nullopt;
    }
    const auto unwanted =
        static_cast<std::uint8_t>(request.number(Option::kNoResponse).value_or(0));
    all_.push_back({now, request.token, {}, request.id, is_confirmable, unwanted});
    if (request.type == Type::kAck) {  // Its response cannot ride on an ACK.
        all_.back().ack = encode({Type::kAck, kEmpty, request.id});
    }
    hashes_.push_back(hash);
    return unanswered_.emplace_back(first_ + all_.size() - 1);
}

void Exchanges::respond(Number number, Message response, MonoMs now, Datagrams& out, bool last) {
    std::erase(unanswered_, number);
    Exchange& exchange = at(number);
    const bool is_wanted = (exchange.unwanted >> (response.code / 32U - 1U) & 1U) == 0;
    response.token = exchange.token;
    if (exchange.is_confirmable && exchange.ack.empty()) {
        response.type = Type::kAck;
        response.id = exchange.id;
        exchange.ack = encode(is_wanted ? response : Message{Type::kAck, kEmpty, exchange.id});
        out.push_back(exchange.ack);
    } else if (is_wanted && exchange.is_confirmable && !last) {
        confirmables_.send(std::move(response), 0, now, out);
    } else if (is_wanted) {
        response.type = Type::kNonConfirmable;
        response.id = confirmables_.take_id();
        out.push_back(encode(response));
    }
}

void Exchanges::on_timer(MonoMs now, Datagrams& out) {
    for (const Number number : unanswered_) {
        Exchange& exchange = at(number);
        if (exchange.is_confirmable && exchange.ack.empty() && exchange.at + kEmptyAckMs <= now) {
            exchange.ack = encode({Type::kAck, kEmpty, exchange.id});
            out.push_back(exchange.ack);
        }
    }
}

MonoMs Exchanges::deadline() const {
    for (const Number number : unanswered_) {
        if (const Exchange& exchange = at(number);
            exchange.is_confirmable && exchange.ack.empty()) {
            return exchange.at + kEmptyAckMs;
        }
    }
    return 0;
}

}  // namespace causeway::coap
