#include "gateway/queues/client/polls.h"

#include <algorithm>

#include "core/base/hash.h"

namespace causeway::queues {
namespace {

constexpr MonoMs kAfterFaultMs = 500;

// What another node tells may be lost on the way. But thousands of idle queues must not fill the
// log.
MonoMs look_again_ms(std::size_t groups) { return std::max<MonoMs>(5'000, 4 * groups); }

}  // namespace

std::uint64_t Polls::receive(std::string_view queue, const mq::Receive& receive, MonoMs wait_ms,
                             Done done) {
    std::string wish(1, receive.runs ? '\1' : '\0');
    ByteWriter(wish).string(receive.consumer);
    for (const std::string_view tag : receive.tags) {
        ByteWriter(wish).string(tag);
    }
    // Not in turn: an app that goes round its queues could always begin with the same set.
    std::vector<GroupId> sets = calls_.sets.all();
    const auto first = static_cast<std::ptrdiff_t>(hash64(queue, last_id_) % sets.size());
    std::rotate(sets.begin(), sets.begin() + first, sets.end());
    return add({groups_.try_emplace({std::string(queue), std::move(wish)}).first,
                command_bytes({queue, receive}), std::move(sets), calls_.sets.now() + wait_ms,
                std::move(done)});
}

std::uint64_t Polls::take_checks(std::string_view queue, std::uint32_t max, MonoMs wait_ms,
                                 Done done) {
    return add({groups_.try_emplace({std::string(mq::kChecksOf).append(queue), {}}).first,
                command_bytes({queue, mq::TakeChecks{max}}),
                {calls_.sets.home(queue)},
                calls_.sets.now() + wait_ms,
                std::move(done),
                std::string(queue)});
}

std::uint64_t Polls::add(Poll poll) {
    ++poll.group->second.polls;
    polls_.emplace(++last_id_, std::move(poll));
    waiters_->store(polls_.size());
    begin_round(last_id_);
    return last_id_;
}

void Polls::take_new_sets(Poll& poll) {
    if (!poll.checks_of.empty()) {
        poll.sets.front() = calls_.sets.home(poll.checks_of);
    } else if (poll.sets.size() != calls_.sets.all().size()) {
        for (const GroupId set : calls_.sets.all()) {
            if (std::find(poll.sets.begin(), poll.sets.end(), set) == poll.sets.end()) {
                poll.sets.push_back(set);
            }
        }
    }
}

void Polls::begin_round(std::uint64_t id) {
    Poll& poll = polls_.at(id);
    calls_.sets.cancel(poll.end);
    poll.group->second.waiting.erase(id);
    take_new_sets(poll);
    poll.asked = 0;
    poll.reached = false;
    poll.news = poll.group->second.news;
    ask(id);
}

void Polls::ask(std::uint64_t id) {
    const Poll& poll = polls_.at(id);
    const GroupId set = poll.sets[poll.asked];
    calls_.call_encoded(set, poll.command,
                        [this, id, set](const mq::Answer& answer) { on_answer(id, set, answer); });
}

void Polls::on_answer(std::uint64_t id, GroupId set, const mq::Answer& answer) {
    Poll& poll = polls_.at(id);
    Peers& peers = poll.group->second;
    take_new_sets(poll);
    // A queue that nobody has sent to is empty: a consumer may be there first.
    const bool reached = answer.fault == mq::Fault::kNone || answer.fault == mq::Fault::kNotFound;
    poll.reached = poll.reached || reached;
    if (!reached || answer.due_in_ms != 0) {
        look_again(peers, reached ? answer.due_in_ms : kAfterFaultMs);
    }
    if (!answer.messages.empty() || !answer.transactions.empty()) {
        if (answer.more) {
            wake_one(peers);
        }
        if (answer.more || poll.asked + 1 < poll.sets.size()) {
            wake_one(peers);
        }
        conclude(id, set, answer);
    } else if (answer.more || ++poll.asked < poll.sets.size()) {
        ask(id);
    } else if (!poll.reached) {
        wake_one(peers);
        conclude(id, set, answer);
    } else if (poll.until <= calls_.sets.now()) {
        conclude(id, set, {});
    } else if (poll.news != peers.news) {
        begin_round(id);
    } else {
        wait(id);
    }
}

void Polls::wait(std::uint64_t id) {
    Poll& poll = polls_.at(id);
    poll.group->second.waiting.insert(id);
    poll.end = calls_.sets.after(poll.until - std::min(poll.until, calls_.sets.now()),
                                 [this, id] { conclude(id, {}, {}); });
    look_again(poll.group->second, look_again_ms(groups_.size()));
}

void Polls::cancel(std::uint64_t poll) {
    const auto found = polls_.find(poll);
    if (found == polls_.end()) {
        return;
    }
    found->second.until = 0;
    if (found->second.group->second.waiting.erase(poll) != 0) {
        calls_.sets.cancel(found->second.end);
        calls_.sets.after(0, [this, poll] { conclude(poll, {}, {}); });
    }
}

void Polls::cancel_all() {
    std::set<std::uint64_t> all;
    for (const auto& [id, poll] : polls_) {
        all.insert(id);
    }
    for (const std::uint64_t id : all) {
        cancel(id);
    }
}

// Out of the table first: the answer may let the next request in.
void Polls::conclude(std::uint64_t id, GroupId set, const mq::Answer& answer) {
    auto over = polls_.extract(id);
    waiters_->store(polls_.size());
    Poll& poll = over.mapped();
    Peers& peers = poll.group->second;
    peers.waiting.erase(id);
    if (--peers.polls == 0) {
        calls_.sets.cancel(peers.look_again);
        groups_.erase(poll.group);
    } else if (!peers.waiting.empty()) {
        look_again(peers, look_again_ms(groups_.size()));
    }
    poll.done(set, answer);
}

// If none waits, the answers that are on their way may be from before the news.
void Polls::wake_one(Peers& peers) {
    if (peers.waiting.empty()) {
        ++peers.news;
    } else {
        begin_round(*peers.waiting.begin());
    }
}

void Polls::look_again(Peers& peers, MonoMs in_ms) {
    if (peers.look_again.first != 0 && peers.look_again.first <= calls_.sets.now() + in_ms) {
        return;
    }
    calls_.sets.cancel(peers.look_again);
    peers.look_again = calls_.sets.after(in_ms, [this, &peers] {
        peers.look_again = {};
        wake_one(peers);
    });
}

void Polls::wake(const std::vector<std::string>& queues) {
    if (queues.empty()) {
        for (auto& [name, peers] : groups_) {
            wake_one(peers);
        }
    }
    for (const std::string& queue : queues) {
        for (auto at = groups_.lower_bound({queue, {}});
             at != groups_.end() && at->first.first == queue; ++at) {
            wake_one(at->second);
        }
    }
}

}  // namespace causeway::queues
