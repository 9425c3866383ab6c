#include "gateway/access/transport/admission.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/io/address.h"
#include "core/message/usage.h"

namespace causeway::transport {
namespace {

constexpr std::size_t kRateKeysMax = 16'384;  // of each table of rates
constexpr std::uint32_t kRetryAfterMaxS = 60;
// What a loop keeps of first packets that are not complete.
constexpr std::size_t kEarlyBytesMax = std::size_t{16} << 20;
// A handshake that takes longer waits for its client, not for us: others may begin.
constexpr MonoMs kHandshakeMs = 2'000;
// A turn begins no more handshakes after so long, whatever their keys cost.
constexpr MonoMs kHandshakesTurnMs = 3;
// More wait in the lobby, where their time does not run.
constexpr std::size_t kHandshakeQueueMax = 256;
// CONNECTs that wait may hold as much; a loop's part of docs/reference/configuration.md's queue by
// number.
constexpr std::uint64_t kConnectQueueBytesMax = 64U << 20;

}  // namespace

Admission::Admission(const AdmissionOptions& options, std::uint32_t handshakes_per_turn,
                     std::uint64_t seed, TurnClock& clock, Host& host)
    : options_(options),
      handshakes_per_turn_(handshakes_per_turn),
      seed_(seed),
      random_(hash64("retry", seed)),
      clock_(clock),
      host_(host),
      address_rates_(options.address_rate_max, kRateKeysMax),
      client_rates_(options.client_rate_max, kRateKeysMax),
      accept_rate_(options.accept_rate_max, 1) {}

void Admission::start(std::uint32_t core_wait_ms) {
    core_wait_until_ = clock_.now_ms() + core_wait_ms;
    pace_accepts();
}

void Admission::add() {
    ++standings_[static_cast<std::size_t>(Standing::kHalfOpen)];
    accept_rate_.admit(0, clock_.now_ms());
    pace_accepts();
}

void Admission::move(Standing from, Standing to) {
    connects_.answered += from == Standing::kOpening ? 1 : 0;
    remove(from);
    ++standings_[static_cast<std::size_t>(to)];
}

bool Admission::admit_address(std::string_view host) {
    const bool admitted =
        options_.address_rate_max == 0 ||
        address_rates_.admit(hash64(io::responsible_for(host), seed_), clock_.now_ms());
    status_.refused_address += admitted ? 0 : 1;
    return admitted;
}

// Of one address: nothing is proven yet, and a stranger must not use up a device's share.
bool Admission::admit_client(std::string_view client_id, std::string_view host) {
    if (options_.client_rate_max == 0) {
        return true;
    }
    const std::uint64_t from = hash64(io::responsible_for(host), seed_);
    const bool admitted =
        client_id.empty() || client_rates_.admit(hash64(client_id, from), clock_.now_ms());
    status_.refused_client += admitted ? 0 : 1;
    return admitted;
}

bool Admission::keep_early(std::uint64_t nonce, std::size_t bytes) {
    if (bytes != 0) {
        early_bytes_ += bytes - std::exchange(early_[nonce], bytes);
    } else if (const auto found = early_.find(nonce); found != early_.end()) {
        early_bytes_ -= found->second;
        early_.erase(found);
    }
    return early_bytes_ <= kEarlyBytesMax;
}

// Who says nothing in the middle of its handshake keeps its place only for a while.
void Admission::free_handshakes() {
    const MonoMs now = clock_.now_ms();
    while (!handshakes_.begun.empty()) {
        const auto [nonce, at] = handshakes_.begun.front();
        if (handshakes_.under_way.contains(nonce) && at + kHandshakeMs > now) {
            if (handshakes_.under_way.size() >= options_.tls_handshakes_max) {
                clock_.wake_after(at + kHandshakeMs - now);
            }
            return;
        }
        end_handshake(nonce);
        handshakes_.begun.pop_front();
    }
}

void Admission::serve_handshakes() {
    if (handshakes_.queue.empty() || host_.core_crowded()) {
        return;
    }
    free_handshakes();
    std::uint32_t left = handshakes_per_turn_;
    const MonoMs end = clock_.now_ms() + kHandshakesTurnMs;
    while (handshakes_.under_way.size() < options_.tls_handshakes_max &&
           !handshakes_.queue.empty()) {
        if (left == 0 || (left != handshakes_per_turn_ && clock_.now_ms() >= end)) {
            clock_.wake_after(0);
            return;
        }
        const std::uint64_t nonce = handshakes_.queue.front();
        handshakes_.queue.pop_front();
        if (!host_.is_open(nonce)) {
            continue;
        }
        --left;
        handshakes_.under_way.insert(nonce);
        handshakes_.begun.emplace_back(nonce, clock_.now_ms());
        ++status_.handshakes;
        host_.begin_handshake(nonce);
    }
}

bool Admission::connect_may_go() const {
    return connects_.queue.empty() && count(Standing::kOpening) < options_.connects_in_flight_max;
}

bool Admission::queue_connect(std::uint64_t nonce, std::size_t bytes, std::string_view owner) {
    const std::uint64_t key = hash64(owner, seed_);
    const auto found = connects_.shares.find(key);
    const QueueShare own = found == connects_.shares.end() ? QueueShare{} : found->second;
    if (fair_capacity({count(Standing::kQueued), options_.connect_queue_max}, own.connects) == 0 ||
        fair_capacity({connects_.bytes, kConnectQueueBytesMax}, own.bytes) < bytes) {
        return false;
    }
    ++status_.connects_queued;
    connects_.queue.push_back({nonce, bytes, key});
    connects_.shares[key] = {own.connects + 1, own.bytes + bytes};
    connects_.bytes += bytes;
    return true;
}

void Admission::pop_connect() {
    const QueuedConnect first = connects_.queue.front();
    connects_.queue.pop_front();
    connects_.bytes -= first.bytes;
    QueueShare& share = connects_.shares[first.owner];
    share.bytes -= first.bytes;
    if (--share.connects == 0) {
        connects_.shares.erase(first.owner);
    }
}

void Admission::serve_connects() {
    count_answered();
    while (!connects_.queue.empty()) {
        const std::uint64_t nonce = connects_.queue.front().nonce;
        const bool waits = host_.is_open(nonce);
        if (waits && count(Standing::kOpening) >= options_.connects_in_flight_max) {
            break;
        }
        pop_connect();
        if (waits && !host_.call_connect(nonce)) {
            break;
        }
    }
    if (!accepting_) {
        pace_accepts();
    }
}

void Admission::count_answered() {
    const MonoMs now = clock_.now_ms();
    if (now - connects_.second >= 1000) {
        connects_.answered_per_s = connects_.answered * 1000 / (now - connects_.second);
        connects_.answered = 0;
        connects_.second = now;
    }
}

// The time the queue will take, spread over as much again so that they do not all come at once.
std::uint32_t Admission::refuse_busy() {
    ++status_.refused_busy;
    const std::uint64_t all =
        1 + connects_.queue.size() / std::max<std::uint64_t>(connects_.answered_per_s, 1);
    const std::uint64_t wait = std::min<std::uint64_t>(all, kRetryAfterMaxS / 2);
    return static_cast<std::uint32_t>(wait + random_below(wait + 1));
}

// No more than a queueful is overdue in each such time, so they may come again as fast. By the
// rate, one slow second of the core would keep them away for a minute.
std::uint32_t Admission::refuse_overdue(std::uint32_t waited_s) {
    ++status_.refused_busy;
    return 1 + random_below(std::clamp(waited_s, 1U, kRetryAfterMaxS));
}

std::uint32_t Admission::random_below(std::uint64_t bound) {
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    return static_cast<std::uint32_t>((random_ >> 33) % bound);
}

MonoMs Admission::wait_for_core_ms() {
    const MonoMs now = clock_.now_ms();
    if (core_wait_until_ <= now || host_.core_available()) {
        core_wait_until_ = 0;
        return 0;
    }
    return core_wait_until_ - now;
}

// Lets nobody in at the limit, until a quarter of it is free again.
void Admission::pace_accepts() {
    const std::uint32_t half_open = count(Standing::kHalfOpen);
    const std::uint32_t limit = options_.half_open_max;
    const bool crowded = half_open >= (accepting_ ? limit : limit - limit / 4) ||
                         handshakes_.queue.size() >= kHandshakeQueueMax || host_.core_crowded();
    const std::uint64_t wait_ms =
        std::max(accept_rate_.wait_ms(0, clock_.now_ms()), wait_for_core_ms());
    if (wait_ms != 0) {
        clock_.wake_after(wait_ms);
    }
    const bool accepting = !crowded && wait_ms == 0;
    if (accepting == accepting_) {
        return;
    }
    accepting_ = accepting;
    status_.accept_pauses += accepting ? 0 : 1;
    host_.set_accepting(accepting);
}

AdmissionStatus Admission::status() const {
    AdmissionStatus status = status_;
    status.half_open = count(Standing::kHalfOpen);
    status.connect_queue = count(Standing::kQueued);
    status.connects_in_flight = count(Standing::kOpening);
    status.online = count(Standing::kOnline);
    status.handshakes_under_way = handshakes_.under_way.size();
    status.handshake_queue = handshakes_.queue.size();
    return status;
}

}  // namespace causeway::transport
