// CoAP's message layer with one client: which requests were seen and what each was answered, and
// the repeating of our own confirmable messages. Pure. Source: «RFC 7252» §4 and §5.2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "gateway/devices/coap/message.h"

namespace causeway::coap {

using Datagrams = std::vector<std::string>;

// The earlier of two times, where 0 means no time.
[[nodiscard]] constexpr MonoMs sooner(MonoMs a, MonoMs b) {
    return a == 0 || (b != 0 && b < a) ? b : a;
}

// The confirmable messages that the hub sends. One is in flight at a time.
class Confirmables {
public:
    explicit Confirmables(std::uint64_t seed)
        : random_(seed), next_id_(static_cast<std::uint16_t>(random_.next())) {}

    [[nodiscard]] std::uint16_t take_id() { return next_id_++; }
    // Effect: gives the message its type and id, and queues it. on_reply() returns `tag`.
    void send(Message message, std::uint64_t tag, MonoMs now, Datagrams& out);
    // Takes an ACK or a Reset. Returns the tag of the message it answers; nullopt: there is none.
    std::optional<std::uint64_t> on_reply(std::uint16_t id, MonoMs now, Datagrams& out);
    // False: the client has not answered the last try.
    [[nodiscard]] bool on_timer(MonoMs now, Datagrams& out);
    [[nodiscard]] MonoMs deadline() const { return line_.empty() ? 0 : due_at_; }
    [[nodiscard]] std::size_t size() const { return line_.size(); }

private:
    struct Waiting {
        std::string datagram;
        std::uint16_t id = 0;
        std::uint64_t tag = 0;
    };
    void send_first(MonoMs now, Datagrams& out);

    Random random_;
    std::uint16_t next_id_;
    std::vector<Waiting> line_;
    MonoMs due_at_ = 0;
    MonoMs wait_ms_ = 0;
    int repeats_ = 0;
};

// The client's requests (INV-repeat-known).
class Exchanges {
public:
    static constexpr std::size_t kRememberedMax = 256;
    static constexpr std::size_t kUnansweredMax = 32;
    static constexpr MonoMs kLifetimeMs = 247'000;
    // The client repeats its request after 2 s.
    static constexpr MonoMs kEmptyAckMs = 1'000;
    using Number = std::uint64_t;

    explicit Exchanges(Confirmables& confirmables) : confirmables_(confirmables) {}

    // nullopt: the request is not to be handled, because it is a repeat, which gets its earlier
    // answer, or because too many requests have no response. `hash` is the hash of its datagram.
    std::optional<Number> begin(const Message& request, std::uint64_t hash, MonoMs now,
                                Datagrams& out);
    // Effect: sends the response, piggybacked on the ACK if none was sent yet. Call once for each
    // number. With `last`, the response is not retransmitted.
    void respond(Number number, Message response, MonoMs now, Datagrams& out, bool last = false);
    // Effect: requests that have waited too long get an empty ACK, which promises nothing.
    void on_timer(MonoMs now, Datagrams& out);
    [[nodiscard]] MonoMs deadline() const;
    [[nodiscard]] const std::vector<Number>& unanswered() const { return unanswered_; }

private:
    struct Exchange {
        MonoMs at = 0;
        std::string token;
        std::string ack;  // empty: none was sent
        std::uint16_t id = 0;
        bool is_confirmable = false;
        std::uint8_t unwanted = 0;  // the option No-Response
    };
    [[nodiscard]] Exchange& at(Number number) { return all_.at(number - first_); }
    [[nodiscard]] const Exchange& at(Number number) const { return all_.at(number - first_); }

    Confirmables& confirmables_;
    std::deque<Exchange> all_;
    std::deque<std::uint64_t> hashes_;  // one for each of all_, packed for a quick search
    Number first_ = 0;
    std::vector<Number> unanswered_;  // ascending
};

}  // namespace causeway::coap
