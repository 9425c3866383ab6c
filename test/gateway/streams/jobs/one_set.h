// The real state of one set with keepers on it, on a clock that the test moves.
#pragma once

#include <list>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/sets/advances.h"
#include "core/base/random.h"
#include "core/message/body.h"
#include "core/message/command_parts.h"
#include "core/state/machine.h"
#include "gateway/streams/jobs/keeper.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::upkeep {

class OneSet final : public Submitter, public Records, public Router {
public:
    OneSet() {
        EXPECT_TRUE(machine.load());
        StateLimits limits;
        limits.level = kLevelServedMin;
        run(limits);
    }

    CommandResult run(const auto& command) {
        std::string bytes;
        encode(CommandHeader{}, command, bytes);
        return apply(bytes);
    }
    void add_keeper(const Options& options) {
        Keeper& keeper = keepers.emplace_back(client, options);
        watch([&keeper](GroupId set, const auto& keys) { keeper.on_changed(set, keys); });
    }
    void pass(MonoMs ms) {
        const MonoMs until = now + ms;
        while (calls.deadline() != 0 && calls.deadline() <= until) {
            now = calls.deadline();
            calls.on_timer();
        }
        now = until;
    }

    // The core takes a millisecond.
    bool submit_to(GroupId, std::string_view command, const CommandTag& tag) override {
        calls.after(1, [this, tag, bytes = std::string(command)] {
            const bool routed = bytes.front() == static_cast<char>(CommandKind::kCursor);
            const auto result =
                apply(routed ? node::run_rules_on_cursor_advance(bytes, *this, now) : bytes);
            if (loses_answers && chance_.next() % 4 == 0) {
                calls.on_result_lost(tag, true);
            } else {
                calls.on_result(tag, result.code, result.detail);
            }
        });
        return true;
    }
    void read(GroupId, const RecordQuery& query, Take take) override {
        ++reads;
        calls.after(read_ms,
                    [this, found = machine.read_records(query), tell = std::move(take)]() mutable {
                        tell(answers_reads ? &found : nullptr);
                    });
    }
    void watch(Changed changed) override { watchers_.push_back(std::move(changed)); }
    std::uint64_t route(const Publish&, SetMs, std::string& outputs) override {
        outputs += made_by_rules;
        return 1;
    }

    [[nodiscard]] bool interested(std::string_view) const override { return true; }
    [[nodiscard]] GroupId home(std::string_view) const override { return ids_.front(); }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return ids_; }
    [[nodiscard]] bool has_room(GroupId) const override { return true; }
    [[nodiscard]] bool available(GroupId) const override { return has_leader; }
    [[nodiscard]] bool all_available() const override { return true; }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    Records* records() override { return this; }
    void flush() override {}
    void find(std::string_view, Take) override {}

    // Effect: `delivered` gets all that is published.
    void subscribe() {
        stream_ = static_cast<StreamId>(ByteReader(run(Hello{1, 1}).detail).varint());
        seq_ = 0;
        Open open;
        open.client_id = "app";
        OpenAnswer opened;
        ASSERT_TRUE(decode(run(open).detail, opened));
        run(Subscribe{opened.epoch, {{"#"}}});
    }

private:
    CommandResult apply(std::string_view command) {
        ByteReader in(command);
        CommandHeader header;
        decode_header(in, header);
        std::string numbered;
        encode_header({header.kind, stream_, ++seq_}, numbered);
        std::string entry;
        begin_entry(now, entry);
        append_frame(numbered.append(in.rest()), entry);
        if (header.kind == CommandKind::kCursor) {
            largest_advance = std::max(largest_advance, entry.size());
        }
        state::Outputs out;
        machine.apply(Index(++index_), SharedBytes::copy(entry), out);
        machine.commit();
        const StreamOutputs& ours = out.stream(stream_);
        for (const Delivery& delivery : ours.deliveries) {
            const Message& message = ours.messages.at(delivery.message);
            delivered.emplace_back(message.topic.view())
                .append("=")
                .append(parse_body(message.body.view()).payload);
        }
        if (!out.ready_queues.empty()) {
            client.news.wake(out.ready_queues);
        }
        for (std::size_t i = 0; i < watchers_.size() && !out.changed_records.empty(); ++i) {
            watchers_[i](ids_.front(), out.changed_records);
        }
        return stream_ == 0 ? out.leader.at(0) : ours.results.at(0);
    }

    std::vector<GroupId> ids_{GroupId(1)};
    std::vector<Changed> watchers_;
    sim::MemoryKv kv_;
    Random chance_{1};
    StreamId stream_ = 0;
    std::uint64_t seq_ = 0;
    std::uint64_t index_ = 0;

public:
    MonoMs now = 1'000'000;
    state::Machine machine{kv_};
    SetClient calls{*this, [this] { return now; }};
    partitions::Client client{calls};
    std::list<Keeper> keepers;
    bool loses_answers = false;
    bool has_leader = true;
    bool answers_reads = true;
    MonoMs read_ms = 1;
    std::size_t reads = 0;
    std::string made_by_rules;  // of each message
    std::vector<std::string> delivered;
    std::size_t largest_advance = 0;
};

}  // namespace causeway::upkeep
