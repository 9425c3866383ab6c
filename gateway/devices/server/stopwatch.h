// Times the logins and publishes of one loop, without making a connection larger or reading the
// clock for each publish. A publish carries the time at which its socket was read in its command's
// token, and all answers of a turn share one end time, when they are written. Loop thread.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/io/clock.h"
#include "core/io/loop.h"
#include "gateway/devices/server/status.h"
#include "gateway/devices/session/types.h"

namespace causeway::net {

class Stopwatch {
public:
    // `loop` and `status` must outlive this object.
    Stopwatch(io::Loop& loop, ShardStatus& status)
        : status_(status), hook_(loop.at_turn_end([this] { end_turn(); })) {}
    Stopwatch(const Stopwatch&) = delete;
    Stopwatch& operator=(const Stopwatch&) = delete;

    // Effect: the packets that follow are timed from now. Returns the time, as Loop::now_ms() does.
    MonoMs begin_packets() {
        packets_us_ = io::boot_us();
        return packets_us_ / 1000;
    }

    // stamped() adds the time to a command's token for the core; plain() gives the session's token.
    [[nodiscard]] std::uint64_t stamped(std::uint64_t token) const {
        return is_publish(token) ? token | ((packets_us_ << kStampShift) & kStampBits) : token;
    }
    [[nodiscard]] static std::uint64_t plain(std::uint64_t token) {
        return is_publish(token) ? token & ~kStampBits : token;
    }
    // Effect: if the stamped token is that of a publish, its latency is counted at the end of the
    // turn, once for each message that the result covers.
    void answered(std::uint64_t token, std::string_view detail) {
        if (is_publish(token)) {
            answered_.insert(answered_.end(),
                             session::commands_answered(session::Ticket::kPublish, detail),
                             static_cast<std::uint32_t>(token >> kStampShift));
        }
    }

    // A CONNECT that has waited comes here again, and keeps its first start time.
    void begin_login(std::uint64_t nonce) { logins_.try_emplace(nonce, packets_us_); }
    // Effect: counts the login if it has begun and is `accepted`, and forgets it.
    void end_login(std::uint64_t nonce, bool accepted) {
        const auto login = logins_.extract(nonce);
        if (login && accepted) {
            status_.login_latency.add(io::boot_us() - login.mapped());
        }
        if (logins_.empty() && logins_.capacity() > kLoginsKept) {
            logins_.rehash(0);
        }
    }

private:
    // The low 32 bits of the time, which last for 71 minutes.
    static constexpr unsigned kStampShift = session::kPublishTokenBits;
    static constexpr std::uint64_t kStampBits = std::uint64_t{0xFFFF'FFFF} << kStampShift;
    static_assert(session::what_of(kStampBits) == kStampBits);
    static constexpr std::size_t kLoginsKept = 1024;  // capacity kept after a connection storm

    static bool is_publish(std::uint64_t token) {
        return session::ticket_of(token) == session::Ticket::kPublish;
    }
    void end_turn() {
        if (answered_.empty()) {
            return;
        }
        const auto now_us = static_cast<std::uint32_t>(io::boot_us());
        for (const std::uint32_t began_us : answered_) {
            status_.publish_latency.add(now_us - began_us);
        }
        answered_.clear();
    }

    ShardStatus& status_;
    std::uint64_t packets_us_ = 0;
    std::vector<std::uint32_t> answered_;  // at most the commands that the loop has in flight
    absl::flat_hash_map<std::uint64_t, std::uint64_t> logins_;  // when each began, by its nonce
    io::TurnHook hook_;
};

}  // namespace causeway::net
