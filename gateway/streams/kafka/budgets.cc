#include "gateway/streams/kafka/budgets.h"

#include <algorithm>
#include <vector>

#include "core/message/usage.h"

namespace causeway::broker {
namespace {

constexpr MonoMs kCrowdedEveryMs = 20;
constexpr SetClient::Alarm kNoAlarm{};

}  // namespace

std::uint64_t Room::enter(Tenant& tenant) {
    tenants_.emplace(++last_, &tenant);
    return last_;
}

Room::Account Room::account_of(const std::string& owner) {
    if (!accounts_.contains(owner)) {
        std::erase_if(accounts_, [](const auto& one) { return one.second.use_count() == 1; });
        accounts_[owner] = std::make_shared<std::size_t>();
    }
    return accounts_[owner];
}

bool Room::ask(const Share& share, std::size_t bytes) {
    const bool fits = bytes <= fair_capacity({*held_, bytes_max_}, *share.account());
    if (!fits && alarm_ == kNoAlarm) {
        alarm_ = calls_.sets.after(kCrowdedEveryMs, [this] { tell_tenants(); });
    }
    return fits;
}

// Each round begins with another tenant, or the oldest would always get what has become free.
void Room::tell_tenants() {
    alarm_ = kNoAlarm;
    std::vector<std::uint64_t> numbers;
    numbers.reserve(tenants_.size());
    for (const auto& tenant : tenants_) {
        numbers.push_back(tenant.first);
    }
    ++rounds_;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        const auto found = tenants_.find(numbers[(rounds_ + i) % numbers.size()]);
        if (found != tenants_.end()) {
            found->second->on_crowded();
        }
    }
}

void Turns::defer(absl::AnyInvocable<void()> task) {
    waiting_.push_back(std::move(task));
    schedule();
}

void Turns::schedule() {
    if (alarm_ != kNoAlarm || waiting_.empty()) {
        return;
    }
    alarm_ = calls_.sets.after(0, [this] {
        alarm_ = kNoAlarm;
        spent_ = 0;
        while (!waiting_.empty() && !exhausted()) {
            auto task = std::move(waiting_.front());
            waiting_.pop_front();
            task();
        }
        schedule();
    });
}

}  // namespace causeway::broker
