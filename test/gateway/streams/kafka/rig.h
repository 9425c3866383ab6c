// A broker over one set whose results the test gives by hand, and clients without sockets.
#pragma once

#include <deque>

#include <gtest/gtest.h>

#include "core/streaming/batch.h"
#include "gateway/streams/kafka/connection.h"
#include "test/core/kafka/frames.h"

namespace causeway::broker {

// It has every stream that is asked for, with two partitions.
struct ManualSet final : Submitter, Records, Cluster {
    struct Submitted {
        CommandTag tag{};
        std::string bytes{};
        GroupId set{};
    };

    [[nodiscard]] GroupId home(std::string_view) const override { return ids.front(); }
    bool submit_to(GroupId set, std::string_view command, const CommandTag& tag) override {
        commands.push_back({tag, std::string(command), set});
        return true;
    }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return ids; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    [[nodiscard]] bool has_room(GroupId set) const override { return set != full; }
    [[nodiscard]] GroupId owner(Slot slot) const override {
        return slot.value() < kSlots / 2 ? ids.front() : ids.back();
    }
    void watch_splits(SplitWatcher&& watcher) override { watchers.push_back(std::move(watcher)); }
    // The child gets partition 1.
    void split(GroupId child) {
        ids.push_back(child);
        for (SplitWatcher& watcher : watchers) {
            watcher(ids.front(), child);
        }
    }
    [[nodiscard]] bool available(GroupId) const override { return led; }
    [[nodiscard]] bool all_available() const override { return led; }
    Records* records() override { return this; }
    void flush() override {}
    void find(std::string_view, Take) override {}
    void read(GroupId set, const RecordQuery& query, Take take) override {
        last_read = set;
        reads.emplace_back(query.key, std::move(take));
    }
    void watch(Changed) override {}

    [[nodiscard]] std::string id() const override { return "hub"; }
    [[nodiscard]] std::int32_t self() const override { return 1; }
    [[nodiscard]] std::vector<kafka::Node> brokers() const override { return {{1, "here", 9}}; }
    [[nodiscard]] std::int32_t hint(GroupId) const override { return 1; }
    [[nodiscard]] bool declared(std::string_view stream) const override {
        return stream == "declared";
    }

    void answer_reads() {
        for (; !reads.empty(); reads.pop_front()) {
            const streaming::Query query = streaming::query_of(reads.front().first).value();
            streaming::View view;
            RecordsFound found;
            found.records.resize(1);
            if (const auto* fetch = std::get_if<streaming::Fetch>(&query)) {
                view.fetched.resize(fetch->partitions.size());
                found.records.resize(1 + view.fetched.size(), {"", 0, stored});
                served_first.insert(fetch->partitions.front().partition.index);
            } else {
                view.definitions.push_back({std::get<streaming::FindStream>(query).name,
                                            7,
                                            1,
                                            0,
                                            settings,
                                            {Slot(0), Slot(600)}});
            }
            encode(view, found.records.front().value);
            reads.front().second(late ? nullptr : &found);
        }
    }

    std::vector<GroupId> ids{GroupId(1)};
    GroupId full;
    GroupId last_read;
    std::vector<SplitWatcher> watchers;
    bool led = true;
    bool late = false;
    streaming::Settings settings{.partitions = 2};
    std::string stored;  // in each partition
    std::set<std::uint32_t> served_first;
    std::deque<Submitted> commands;
    std::deque<std::pair<std::string, Records::Take>> reads;
};

// What it has not received counts as unsent.
struct ManualClient final : Peer {
    ManualClient(Broker& broker, const Cluster& cluster, bool anonymous = true)
        : connection(broker, cluster, *this, anonymous) {}

    void write(SharedBytes bytes) override {
        EXPECT_FALSE(ended);
        output += bytes.view();
    }
    [[nodiscard]] std::size_t unsent_bytes() const override { return output.size(); }
    void set_reading(bool on) override { reading = on; }
    void close(Ending ending, std::string_view) override {
        EXPECT_FALSE(ended);
        ended = ending;
    }
    tl::expected<void, std::string> log_in(std::string_view, std::string_view password) override {
        if (password != "secret") {
            return tl::make_unexpected("wrong");
        }
        return {};
    }
    [[nodiscard]] bool may(Right, std::string_view) const override { return true; }
    bool on_administered(std::string_view api, std::string_view) override {
        audited += api;
        return audit_has_room;
    }
    [[nodiscard]] const std::string& host() const override { return address; }
    [[nodiscard]] const std::string& owner() const override { return logged_in_as; }
    MonoMs pay(std::uint64_t, std::uint64_t) override { return 0; }

    std::string logged_in_as;
    bool audit_has_room = true;

    // In the highest version that has the classic encoding.
    template <typename Request>
    std::string frame(const Request& request) {
        versions.push_back(
            std::min(Request::kApi.max, static_cast<kafka::Version>(Request::kApi.flexible - 1)));
        const auto number = static_cast<std::int32_t>(versions.size());
        return kafka::frame_of({versions.back()},
                               kafka::RequestHeader{Request::kApi.key, versions.back(), number},
                               request);
    }
    void send(const auto& request) { connection.on_bytes(frame(request)); }
    void announce(std::size_t bytes) {
        connection.on_bytes(kafka::body_of({}, static_cast<std::uint32_t>(bytes)));
    }

    // The response to its oldest request that had none.
    template <typename Response>
    Response receive() {
        kafka::Reader reader(output, {versions.at(received++)});
        std::uint32_t number = 0;
        Response response;
        reader(kafka::Unused<std::int32_t>{}, number, response);
        EXPECT_TRUE(reader.ok());
        EXPECT_EQ(number, received);
        output.erase(0, output.size() - reader.rest().size());
        connection.on_writable();
        return response;
    }
    auto produced() { return receive<kafka::ProduceResponse>().topics.at(0).partitions.at(0); }
    auto fetched() { return receive<kafka::FetchResponse>().topics.at(0).partitions.at(0); }

    std::string address = "127.0.0.1";
    std::string output;
    std::string audited;
    std::vector<kafka::Version> versions;
    std::size_t received = 0;
    bool reading = true;
    std::optional<Ending> ended;
    Connection connection;
};

class KafkaBroker : public ::testing::Test {
protected:
    void turn(MonoMs later = 0) {
        now += later;
        calls.on_timer();
        set.answer_reads();
    }
    void apply(std::size_t command, const streaming::Answer& answer = {}) {
        std::string detail;
        encode(answer, detail);
        calls.on_result(set.commands.at(command).tag, ResultCode::kOk, detail);
    }
    // It is valid until the next one is made.
    kafka::ProduceRequest produce(const std::string& value, const std::string& stream = "s") {
        streaming::BatchBuilder builder;
        builder.add({0, 0, std::nullopt, value, {}});
        batch = builder.finish();
        return {std::nullopt, -1, {{stream, {{0, batch}}}}};
    }
    static kafka::FetchRequest fetch(std::int32_t wait_ms = 0) {
        return {wait_ms, 1, 50 << 20, 0, -1, {{"s", {{0, 0, 1 << 20}}}}};
    }

    MonoMs now = 1'000;
    std::string batch;
    ManualSet set;
    SetClient calls{set, [this] { return now; }};
    partitions::Client streams{calls};
    Broker broker{streams, {}};
    ManualClient client{broker, set};
};

}  // namespace causeway::broker
