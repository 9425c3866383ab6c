// An app's use of one queue or topic in the set of a Rig. Each command is an entry, and the views
// in all answers live as long as the app.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/command.h"
#include "core/queue/query.h"
#include "core/state/table/tables.h"
#include "test/core/state/rig.h"

namespace causeway::state {

// Their bodies, with spaces between them.
inline std::string bodies_of(const std::vector<mq::Held>& all) {
    std::string text;
    for (const mq::Held& held : all) {
        text.append(text.empty() ? "" : " ").append(held.message.body);
    }
    return text;
}

inline mq::Receipt receipt_of(const mq::Held& held, mq::Receipt::Action action = {},
                              std::uint32_t seconds = 0, std::string_view note = {}) {
    return {held.n, held.lease, action, seconds, note};
}

inline std::size_t rows_in(Rig& rig, Table table) {
    const auto& all = rig.kv().committed();
    return static_cast<std::size_t>(std::distance(all.lower_bound(key_of(table)),
                                                  all.lower_bound(after_prefix(key_of(table)))));
}

class QueueApp {
public:
    QueueApp(Rig& rig, std::string name) : rig_(rig), name_(std::move(name)) {}

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const mq::Answer& last() const { return last_; }

    // The fault of the command, or else of its first message or receipt that has one.
    mq::Fault act(mq::Action action) {
        last_ = {};
        const CommandResult result = rig_.run(0, mq::Command{name_, std::move(action)});
        EXPECT_TRUE(mq::decode(bytes_.emplace_back(result.detail), last_));
        mq::Fault fault = last_.fault;
        for (const mq::Outcome& outcome : last_.outcomes) {
            fault = fault == mq::Fault::kNone ? outcome.fault : fault;
        }
        return fault;
    }
    void must(mq::Action action) { EXPECT_EQ(act(std::move(action)), mq::Fault::kNone); }
    void define(mq::Settings settings) { must(mq::Define{kAnyRevision, std::move(settings)}); }

    // A message for each word, whose key is the word's first letter.
    static std::vector<mq::Message> words(std::string_view text) {
        std::vector<mq::Message> all;
        for (std::size_t at = 0; at < text.size(); at += all.back().body.size() + 1) {
            all.emplace_back().body = text.substr(at, text.find(' ', at) - at);
            all.back().key = text.substr(at, 1);
        }
        return all;
    }
    mq::Fault send(std::string_view text) { return act(mq::Send{words(text)}); }
    mq::Fault send(const mq::Message& message, std::size_t times = 1) {
        return act(mq::Send{std::vector(times, message)});
    }
    std::vector<mq::Held> receive(mq::Receive command) {
        must(std::move(command));
        return mq::messages_of(last_.messages);
    }
    std::vector<mq::Held> receive(std::uint32_t max = mq::kReceiveMax) {
        mq::Receive command;
        command.max = max;
        return receive(command);
    }
    mq::Held one() { return receive(1).at(0); }
    mq::Fault settle(const mq::Held& held, mq::Receipt::Action action = {},
                     std::uint32_t seconds = 0, std::string_view note = {}) {
        return act(mq::Settle{{receipt_of(held, action, seconds, note)}, {}});
    }
    // Effect: receives and settles until nothing comes. Returns the bodies.
    std::string drain(mq::Receipt::Action action = {}) {
        std::vector<mq::Held> all;
        for (auto got = receive(); !got.empty(); got = receive()) {
            mq::Settle command;
            for (const mq::Held& held : got) {
                command.receipts.push_back(receipt_of(all.emplace_back(held), action));
            }
            must(command);
        }
        return bodies_of(all);
    }

    mq::View view(mq::Query::Kind kind, mq::Query query = {}) {
        query.kind = kind;
        query.name = name_;
        const RecordsFound found =
            rig_.machine().read_records({mq::record_key_of(query), false, {}, 1});
        mq::View seen;
        EXPECT_TRUE(mq::decode(found.records.at(0).value, seen));
        return seen;
    }
    mq::QueueView describe() { return view(mq::Query::Kind::kQueue).queues.at(0); }
    bool exists() { return view(mq::Query::Kind::kQueue).fault != mq::Fault::kNotFound; }
    mq::Counts counts() { return describe().counts; }
    mq::Job job() { return describe().jobs.back(); }
    std::string peek(mq::Query query = {}) {
        return bodies_of(
            mq::messages_of(view(mq::Query::Kind::kMessages, std::move(query)).messages));
    }

private:
    Rig& rig_;
    std::string name_;
    mq::Answer last_;
    std::deque<std::string> bytes_;
};

}  // namespace causeway::state
