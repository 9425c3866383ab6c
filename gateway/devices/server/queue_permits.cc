#include "gateway/devices/server/queue_permits.h"

#include "core/queue/query.h"

namespace causeway::net {
namespace {

constexpr MonoMs kPermitMs = 1'000;
constexpr std::size_t kPermitsMax = 4'096;
// Logins read records too, and must find room.
constexpr std::size_t kPermitReadsMax = Records::kRecordReadsMax / 8;

}  // namespace

std::optional<bool> QueuePermits::ask(Submitter& core, std::string_view queue,
                                      std::uint64_t nonce) {
    const MonoMs now = loop_.now_ms();
    if (const auto held = permits_.find(queue); held != permits_.end()) {
        if (now < held->second.until) {
            return held->second.allows;
        }
        if (!held->second.waiting.empty()) {
            held->second.waiting.insert(nonce);
            return std::nullopt;
        }
        permits_.erase(held);
    }
    if (permits_.size() >= kPermitsMax) {
        std::erase_if(permits_, [now](const auto& one) {
            return one.second.until <= now && one.second.waiting.empty();
        });
    }
    if (core.records() == nullptr || permits_.size() >= kPermitsMax || reads_ >= kPermitReadsMax) {
        return false;
    }
    mq::Query query;
    query.name = queue;
    permits_[query.name].waiting.insert(nonce);
    ++reads_;
    core.records()->read_for(
        core.home(queue), slot_of(queue), {mq::record_key_of(query), false, {}, 1},
        [this, name = query.name](const RecordsFound* found) { take(name, found); });
    return std::nullopt;
}

bool QueuePermits::allows(std::string_view queue) const {
    const auto held = permits_.find(queue);
    return held != permits_.end() && held->second.allows;
}

void QueuePermits::take(const std::string& queue, const RecordsFound* found) {
    --reads_;
    mq::View view;
    Permit& permit = permits_[queue];
    permit.allows = found != nullptr && !found->records.empty() &&
                    mq::decode(found->records.front().value, view) && !view.queues.empty() &&
                    view.queues.front().settings.chosen.allow_qos0;
    permit.until = loop_.now_ms() + kPermitMs;
    for (const std::uint64_t nonce : std::exchange(permit.waiting, {})) {
        known_(nonce);
    }
}

}  // namespace causeway::net
