#include "test/core/state/queue/queue_model.h"

#include <algorithm>
#include <set>
#include <utility>

#include <gtest/gtest.h>

namespace causeway::state {
namespace {

constexpr SetMs kSecond = 1000;

// Tags are single letters here.
bool has_any(const mq::Message& message, const auto& tags) {
    return tags.empty() || std::any_of(tags.begin(), tags.end(), [&](const auto& tag) {
               return message.tags.find(tag) != std::string_view::npos;
           });
}

bool is_chosen(const PlainQueues::Letter& letter, const mq::Filter& filter) {
    return (filter.n == 0 || filter.n == letter.n) &&
           (filter.key.empty() || filter.key == letter.message.key);
}

bool is_spent(const PlainQueues::List& list, const PlainQueues::Letter& letter) {
    return list.settings.receive_count_max != 0 &&
           letter.receives >= list.settings.receive_count_max;
}

bool is_over(SetMs from, std::uint32_t seconds, SetMs now) {
    return seconds != 0 && from + seconds * kSecond <= now;
}

std::string summary_of(const mq::Answer& answer) {
    std::string text = "fault " + std::to_string(static_cast<int>(answer.fault));
    for (const mq::Outcome& one : answer.outcomes) {
        text += ", " + std::to_string(static_cast<int>(one.fault)) +
                (one.duplicate ? " duplicate" : " n" + std::to_string(one.n));
    }
    return text + ", checks " + std::to_string(answer.transactions.size());
}

}  // namespace

void PlainQueues::pass_to(SetMs now) {
    now_ = now;
    for (auto& named : lists) {
        List& list = named.second;
        const mq::Settings& settings = list.settings;
        if (std::erase_if(list.owed, [&](auto& one) {
                return is_over(one.second.sent_at, settings.retention_s, now);
            }) != 0) {
            ++met["expiry"];
        }
        std::erase_if(list.kept, [&](auto& one) {
            return is_over(one.second.acknowledged_at, settings.rewind_s, now);
        });
        std::erase_if(list.decided,
                      [&](auto& one) { return is_over(one.second.second, 86'400, now); });
        std::erase_if(list.prepared, [&](auto& one) {
            return is_over(one.second.at, settings.transaction_timeout_s, now) &&
                   list.decided.try_emplace(one.first, mq::Fault::kRolledBack, now).second;
        });
        for (auto& [n, letter] : list.owed) {
            letter.leased = letter.leased && letter.hidden_until > now;
        }
    }
}

void PlainQueues::expect(const mq::Command& command, const mq::Answer& got) {
    answer_ = {};
    received_.clear();
    List& list = lists[command.name];
    list.name = command.name;
    std::visit([&](const auto& action) { on(list, action); }, command.action);
    EXPECT_EQ(summary_of(got), summary_of(answer_)) << "action " << command.action.index();
    const std::vector<mq::Held> all = mq::messages_of(got.messages);
    ASSERT_EQ(all.size(), received_.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        EXPECT_EQ(all[i].message.body, received_[i]->message.body);
        EXPECT_EQ(all[i].receive_count, received_[i]->receives);
        EXPECT_GT(all[i].lease, received_[i]->lease);
        newest_lease_ = received_[i]->leases_upto = received_[i]->lease = all[i].lease;
    }
    pass_to(now_);
}

bool PlainQueues::is_ready(const List& list, const Letter& letter, bool runs) const {
    const bool passes = runs && letter.receives != 0 && letter.only_for.empty();
    const auto is_in_the_way = [&](const auto& other) {
        return other.second.message.key == letter.message.key &&
               (other.first < letter.n || (other.second.leased && !passes));
    };
    return !letter.leased && letter.hidden_until <= now_ &&
           (!list.settings.ordered || letter.message.key.empty() ||
            std::none_of(list.owed.begin(), list.owed.end(), is_in_the_way));
}

bool PlainQueues::has_room(const List& list, std::size_t count) {
    for (const auto& [id, deal] : list.prepared) {
        count += deal.messages.size();
    }
    return list.owed.size() + count <= list.settings.messages_max;
}

bool PlainQueues::knows(std::map<std::string_view, SetMs>& ids, const mq::Message& message) const {
    return !message.deduplication_id.empty() && !is_over(ids[message.deduplication_id], 300, now_);
}

void PlainQueues::add(List& list, const mq::Message& message) {
    const std::uint64_t n = ++list.tail;
    list.owed[n] = {message, n, now_,
                    now_ + message.delay_s.value_or(list.settings.delay_s) * kSecond};
}

mq::Outcome PlainQueues::send(List& list, const mq::Message& message) {
    if (knows(list.ids, message)) {
        ++met["duplicate"];
        return {{}, true};
    }
    list.ids[message.deduplication_id] = now_;
    add(list, message);
    return {{}, false, list.tail};
}

void PlainQueues::give_up(List& list, Letter& letter) {
    if (!list.settings.dead_letter.empty()) {
        List& target = lists.at(list.settings.dead_letter);
        if (!has_room(target, 1)) {
            ++met["dead letter without room"];
            letter.hidden_until = now_ + 30 * kSecond;
            return;
        }
        letter.message.source = list.name;
        letter.message.delay_s = 0;
        add(target, letter.message);
        ++met["dead letter"];
    }
    list.owed.erase(list.owed.find(letter.n));
}

void PlainQueues::on(List& list, const mq::Define& command) {
    list.settings = command.settings;
    list.leases_after = newest_lease_;
}

void PlainQueues::on(List& list, const mq::Delete&) { list = {}; }

void PlainQueues::on(List& list, const mq::Purge&) {
    if (!list.owed.empty() || !list.kept.empty()) {
        list.leases_after = newest_lease_;
    }
    list.owed.clear();
    list.kept.clear();
}

void PlainQueues::on(List& list, const mq::Send& command) {
    for (const mq::Message& message : command.messages) {
        answer_.outcomes.push_back(has_room(list, 1) || knows(list.ids, message)
                                       ? send(list, message)
                                       : mq::Outcome{mq::Fault::kFull});
    }
}

void PlainQueues::on(List& list, const mq::Receive& command) {
    const auto is_wanted = [&](const Letter& letter) {
        return received_.size() < command.max && letter.hidden_until <= now_ &&
               has_any(letter.message, command.tags) &&
               (letter.only_for.empty() || letter.only_for == command.consumer);
    };
    const auto take = [&](Letter& letter) {
        letter.leased = true;
        letter.hidden_until =
            now_ +
            command.visibility_timeout_s.value_or(list.settings.visibility_timeout_s) * kSecond;
        ++letter.receives;
        received_.push_back(&letter);
    };
    for (auto next = list.owed.begin(); next != list.owed.end();) {
        Letter& letter = next++->second;
        if (!is_wanted(letter) || !is_ready(list, letter, command.runs && command.tags.empty())) {
            continue;
        }
        met["ahead of its run"] += is_ready(list, letter, false) ? 0 : 1;
        if (is_spent(list, letter)) {
            give_up(list, letter);
            continue;
        }
        take(letter);
        const bool runs = command.runs && list.settings.ordered && !letter.message.key.empty();
        for (auto later = next; runs && later != list.owed.end(); ++later) {
            if (later->second.message.key != letter.message.key) {
                continue;
            }
            if (later->second.leased || !is_wanted(later->second) ||
                is_spent(list, later->second)) {
                break;
            }
            take(later->second);
            ++met["run"];
        }
    }
}

mq::Fault PlainQueues::fault_of(List& list, const mq::Receipt& receipt) {
    if (list.owed.contains(receipt.n) && receipt.may_be_earlier()) {
        const Letter& letter = list.owed[receipt.n];
        return receipt.lease > list.leases_after && receipt.lease <= letter.leases_upto &&
                       letter.only_for.empty()
                   ? mq::Fault::kNone
                   : mq::Fault::kBadReceipt;
    }
    if (!list.owed.contains(receipt.n) || list.owed[receipt.n].lease != receipt.lease) {
        return mq::Fault::kBadReceipt;
    }
    return list.owed[receipt.n].leased || receipt.action == mq::Receipt::Action::kAcknowledgeLate
               ? mq::Fault::kNone
               : mq::Fault::kLeaseOver;
}

void PlainQueues::settle(List& list, const mq::Receipt& receipt) {
    using Action = mq::Receipt::Action;
    Letter& letter = list.owed[receipt.n];
    const bool leased = std::exchange(letter.leased, false) && letter.hidden_until > now_;
    letter.hidden_until = now_ + receipt.seconds * kSecond;
    met["earlier receipt"] += receipt.lease != letter.lease ? 1 : 0;
    if (receipt.action <= Action::kAcknowledgeLate || receipt.action == Action::kDelete) {
        letter.acknowledged_at = now_;
        if (list.settings.rewind_s != 0) {
            list.kept[letter.n] = letter;
        }
        list.owed.erase(receipt.n);
    } else if (receipt.action == Action::kHide && !leased) {
        if (receipt.seconds != 0 && (!list.settings.ordered || letter.message.key.empty())) {
            letter.leased = true;
            letter.lease = 0;
            letter.leases_upto = newest_lease_;
        }
    } else if (receipt.action == Action::kExtend ||
               (receipt.action == Action::kHide && receipt.seconds != 0)) {
        letter.leased = receipt.seconds != 0;
    } else if (receipt.action == Action::kReject || is_spent(list, letter)) {
        give_up(list, letter);
    } else if (receipt.action == Action::kRetry) {
        letter.hidden_until =
            now_ + list.settings.retry_s.at(letter.receives == 1 ? 0 : 1) * kSecond;
        ++met["retry"];
    }
}

void PlainQueues::on(List& list, const mq::Settle& command) {
    std::set<std::uint64_t> numbers;
    for (const mq::Receipt& receipt : command.receipts) {
        answer_.outcomes.push_back(
            {numbers.insert(receipt.n).second ? fault_of(list, receipt) : mq::Fault::kInvalid});
    }
    std::map<std::string_view, std::size_t> counts;
    for (const mq::Addressed& one : command.sends) {
        answer_.outcomes.push_back({has_room(lists.at(one.queue), ++counts[one.queue])
                                        ? mq::Fault::kNone
                                        : mq::Fault::kFull});
    }
    for (const mq::Outcome& outcome : answer_.outcomes) {
        if (outcome.fault != mq::Fault::kNone && !command.sends.empty()) {
            answer_.fault = outcome.fault;
            return;
        }
    }
    answer_.outcomes.clear();
    for (const mq::Receipt& receipt : command.receipts) {
        answer_.outcomes.push_back({fault_of(list, receipt)});
        if (answer_.outcomes.back().fault == mq::Fault::kNone) {
            settle(list, receipt);
        }
    }
    for (const mq::Addressed& one : command.sends) {
        answer_.outcomes.push_back(send(lists.at(one.queue), one.message));
        ++met["send with a receipt"];
    }
}

void PlainQueues::on(List& list, const mq::Prepare& command) {
    if (list.decided.contains(command.transaction)) {
        answer_.fault = list.decided[command.transaction].first;
    } else if (list.prepared.contains(command.transaction)) {
        answer_.fault = mq::Fault::kConflict;  // no body is used twice
    } else if (!has_room(list, command.messages.size())) {
        answer_.fault = mq::Fault::kFull;
    } else {
        list.prepared[command.transaction] = {command.messages, now_, now_};
    }
}

void PlainQueues::on(List& list, const mq::Decide& command) {
    const std::string_view id = command.transaction;
    const mq::Fault end = command.commit ? mq::Fault::kCommitted : mq::Fault::kRolledBack;
    if (list.decided.contains(id)) {
        answer_.fault = list.decided[id].first == end ? mq::Fault::kNone : list.decided[id].first;
        return;
    }
    if (command.commit) {
        if (!list.prepared.contains(id)) {
            answer_.fault = mq::Fault::kNoTransaction;
            return;
        }
        for (const mq::Message& message : list.prepared[id].messages) {
            answer_.outcomes.push_back(send(list, message));
        }
        ++met["commit"];
    }
    list.prepared.erase(id);
    list.decided[id] = {end, now_};
}

void PlainQueues::on(List& list, const mq::TakeChecks&) {
    for (auto& [id, deal] : list.prepared) {
        if (is_over(deal.asked_at, list.settings.check_after_s, now_) &&
            (list.settings.checks_max == 0 || deal.checks < list.settings.checks_max)) {
            deal.asked_at = now_;
            ++deal.checks;
            answer_.transactions.emplace_back();
            ++met["check-back"];
        }
    }
}

void PlainQueues::rewind(List& list, const mq::JobOrder& order) {
    answer_.fault = list.settings.rewind_s == 0 ? mq::Fault::kNoRewind : mq::Fault::kNone;
    for (const auto& [n, letter] : std::map(list.kept)) {
        if (is_chosen(letter, order.filter) &&
            !is_over(letter.sent_at, list.settings.retention_s, now_) &&
            (order.ago_ms == 0 || letter.acknowledged_at + order.ago_ms >= now_)) {
            list.owed[n] = {letter.message, n, letter.sent_at};
            list.owed[n].only_for = order.consumer;
            list.kept.erase(n);
            ++met["rewind"];
        }
    }
}

void PlainQueues::on(List& list, const mq::StartJob& command) {
    const mq::JobOrder& order = command.order;
    if (order.kind == mq::JobOrder::Kind::kRewind) {
        rewind(list, order);
        return;
    }
    for (auto& [n, letter] : std::map(list.owed)) {
        const std::string_view target = order.target.empty() ? letter.message.source : order.target;
        const bool moves = order.kind == mq::JobOrder::Kind::kRedrive;
        if (!is_chosen(letter, order.filter) || (moves && (letter.leased || target.empty()))) {
            continue;
        }
        if (moves) {
            job_waits_ = !has_room(lists.at(target), 1);
            if (job_waits_) {
                return;
            }
            letter.message.source = {};
            letter.message.delay_s = 0;
            add(lists.at(target), letter.message);
            ++met["redrive"];
        }
        list.owed.erase(n);
    }
}

void PlainQueues::on(List&, const mq::CancelJob&) {
    answer_.fault = std::exchange(job_waits_, false) ? mq::Fault::kNone : mq::Fault::kNoJob;
}

void PlainQueues::on(List&, const mq::DefineTopic& command) {
    subscriptions_ = command.settings.subscriptions;
}

void PlainQueues::on(List& list, const mq::DeleteTopic&) {
    answer_.fault = subscriptions_.empty() ? mq::Fault::kNotFound : mq::Fault::kNone;
    subscriptions_.clear();
    list.ids.clear();
}

void PlainQueues::on(List& list, const mq::FanOut& command) {
    if (subscriptions_.empty()) {
        answer_.fault = mq::Fault::kNotFound;
        return;
    }
    std::set<std::string_view> refused;
    for (const mq::Message& message : command.messages) {
        std::set<std::string_view> targets;
        bool fits = message.key.empty() || !refused.contains(message.key);
        for (const mq::Subscription& one : subscriptions_) {
            if (has_any(message, one.tags)) {
                targets.insert(one.queue);
                fits = fits && has_room(lists.at(one.queue), 1);
            }
        }
        if (knows(list.ids, message)) {
            answer_.outcomes.push_back({{}, true});
        } else if (!fits) {
            refused.insert(message.key);
            answer_.outcomes.push_back({mq::Fault::kFull});
        } else {
            list.ids[message.deduplication_id] = now_;
            for (const std::string_view target : targets) {
                add(lists.at(target), message);
                ++met["copy"];
            }
            answer_.outcomes.push_back({{}, false, targets.size()});
        }
    }
}

}  // namespace causeway::state
