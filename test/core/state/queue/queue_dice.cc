#include "test/core/state/queue/queue_dice.h"

#include <algorithm>

#include "core/message/body.h"
#include "test/core/trace/traced.h"

namespace causeway::state {

std::string_view QueueDice::any(std::initializer_list<std::string_view> texts) {
    return texts.begin()[random_.below(texts.size())];
}

std::uint32_t QueueDice::seldom(std::uint64_t times, std::uint32_t max) {
    return random_.chance(1, times) ? 1 + static_cast<std::uint32_t>(random_.below(max)) : 0;
}

mq::Settings QueueDice::settings(std::string_view name) {
    mq::Settings made;
    made.messages_max = random_.chance(1, 5) ? 90 : 3 + random_.below(25);
    made.visibility_timeout_s = seldom(1, 20);
    made.retention_s = seldom(3, 90);
    made.receive_count_max = seldom(2, 3);
    made.delay_s = seldom(5, 4);
    made.rewind_s = seldom(2, 90);
    made.check_after_s = seldom(1, 9);
    made.checks_max = seldom(2, 2);
    made.transaction_timeout_s = seldom(2, 60);
    made.ordered = random_.chance(1, 2);
    if (random_.chance(3, 4)) {
        made.dead_letter = name == "q" ? "r" : "q";
    }
    made.retry_s = {seldom(2, 3), seldom(1, 9)};
    return made;
}

mq::Message QueueDice::message() {
    mq::Message made;
    made.body = bodies_.emplace_back(
        trace::marked_body(bodies_.size() % 3 == 0 ? bodies_.size() : 0,
                           std::to_string(bodies_.size()) + std::string(seldom(2, 150), '.')));
    made.key = any({"", "a", "a", "b", "c"});
    made.tags = any({"", "\1x", "\1y", "\1x\1y"});
    if (random_.chance(1, 6)) {
        made.deduplication_id = any({"1", "2", "3", "4"});
    }
    if (random_.chance(1, 5)) {
        made.delay_s = seldom(2, 9);
    }
    return made;
}

std::vector<mq::Message> QueueDice::messages() {
    std::vector<mq::Message> made(random_.chance(1, 40) ? 80 : 1 + seldom(2, 4));
    std::generate(made.begin(), made.end(), [this] { return message(); });
    return made;
}

mq::Receive QueueDice::receive() {
    mq::Receive made;
    made.max = random_.chance(1, 10) ? 100 : seldom(1, 5);
    if (random_.chance(1, 5)) {
        made.visibility_timeout_s = seldom(2, 9);
    }
    for (std::uint32_t i = seldom(4, 2); i != 0; --i) {
        made.tags.push_back(any({"x", "y", "z"}));
    }
    made.consumer = any({"", "ann", "bob"});
    made.runs = random_.chance(1, 2);
    return made;
}

void QueueDice::learn(std::string_view name, std::string_view messages) {
    for (const mq::Held& held : mq::messages_of(messages)) {
        receipts_.emplace_back(name, mq::Receipt{held.n, held.lease, {}, 0, {}});
    }
}

// Mostly with new receipts of the right queue, and mostly with each of them once.
mq::Command QueueDice::settle() {
    const std::string_view name = receipts_.empty() ? queue() : receipts_.back().first;
    mq::Settle made;
    for (std::uint32_t i = seldom(5, 2); i != 0; --i) {
        made.sends.push_back({queue(), message()});
    }
    for (std::uint32_t i = seldom(1, 3); i != 0 && !receipts_.empty(); --i) {
        const auto at =
            receipts_.end() - std::min<std::ptrdiff_t>(1 + seldom(2, 5), std::ssize(receipts_));
        mq::Receipt& receipt = made.receipts.emplace_back(at->second);
        receipt.action = static_cast<mq::Receipt::Action>(seldom(2, made.sends.empty() ? 7 : 1));
        receipt.seconds = seldom(2, 9);
        if (random_.chance(3, 4)) {
            receipts_.erase(at);
        }
    }
    return {name, made};
}

mq::JobOrder QueueDice::job(std::string_view name) {
    mq::JobOrder made;
    made.id = random_.next();
    made.kind = static_cast<mq::JobOrder::Kind>(random_.below(3));
    made.filter.n = seldom(8, 20);
    made.filter.key = any({"", "", "a"});
    made.rate_per_s = seldom(2, 3);
    made.target = any({"", name == "q" ? "r" : "q"});
    made.ago_ms = seldom(2, 30'000);
    made.consumer = any({"", "ann"});
    return made;
}

mq::Command QueueDice::of_topic() {
    if (random_.chance(1, 20)) {
        return {"t", mq::DeleteTopic{}};
    }
    if (random_.chance(3, 4)) {
        return {"t", mq::FanOut{messages()}};
    }
    mq::DefineTopic made;
    for (const char* name : {"q", "r", "q"}) {
        mq::Subscription& one = made.settings.subscriptions.emplace_back();
        one.queue = name;
        if (random_.chance(1, 2)) {
            one.tags.emplace_back(any({"x", "y"}));
        }
    }
    return {"t", made};
}

mq::Command QueueDice::command() {
    const std::string_view name = queue();
    const std::string_view transaction = any({"1", "2", "3", "4", "5", "6"});
    std::uint64_t roll = random_.below(200);
    const auto share = [&roll](std::uint64_t weight) {
        return std::exchange(roll, roll - weight) < weight;
    };
    if (share(36)) {
        return {name, mq::Send{messages()}};
    }
    if (share(50)) {
        return {name, receive()};
    }
    if (share(54)) {
        return settle();
    }
    if (share(18)) {
        return of_topic();
    }
    if (share(10)) {
        return {name, mq::Prepare{transaction, messages()}};
    }
    if (share(9)) {
        return {name, mq::Decide{transaction, random_.chance(4, 5)}};
    }
    if (share(4)) {
        return {name, mq::TakeChecks{10}};
    }
    if (share(10)) {
        return {name, mq::StartJob{job(name)}};
    }
    if (share(6)) {
        return {name, mq::Define{kAnyRevision, settings(name)}};
    }
    if (share(1)) {
        return {name, mq::CancelJob{}};
    }
    return {name, share(1) ? mq::Action(mq::Purge{}) : mq::Delete{}};
}

}  // namespace causeway::state
