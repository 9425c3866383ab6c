// The pure hot paths on fixed input, for scripts/checks/instructions to count under callgrind.
// Without an argument the program lists the paths. With a name it runs that path and prints the
// number of operations that were counted. Each path checks that it has done its work.
//
// Inputs use many different names, so that no count hangs on where one key falls in a hash table.
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <valgrind/callgrind.h>

#include "core/base/check.h"
#include "core/base/random.h"
#include "core/message/body.h"
#include "core/message/trie.h"
#include "core/state/machine.h"
#include "gateway/devices/session/session.h"
#include "rules/engine/evaluator.h"
#include "rules/engine/rule_set.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway {
namespace {

constexpr std::uint32_t kDeviceCount = 64;
// A round is one operation for each device. The first ones let buffers and tables grow.
constexpr std::uint32_t kWarmRounds = 8;
constexpr std::uint32_t kCountedRounds = 64;

// Switches the counting on or off while it lives. Callgrind starts with it off.
class Toggle {
public:
    Toggle() { CALLGRIND_TOGGLE_COLLECT; }
    ~Toggle() { CALLGRIND_TOGGLE_COLLECT; }
    Toggle(const Toggle&) = delete;
    Toggle& operator=(const Toggle&) = delete;
};

// Calls `round` with 0, 1, 2 and so on. It puts a Toggle around what is to be counted.
template <typename Round>
void run_rounds(Round round) {
    for (std::uint32_t number = 0; number < kWarmRounds + kCountedRounds; ++number) {
        if (number == kWarmRounds) {
            CALLGRIND_ZERO_STATS;
        }
        round(number);
    }
}

// Calls `operation` with the numbers of the round and the device, and counts all of it.
template <typename Operation>
void count_each(Operation operation) {
    run_rounds([&](std::uint32_t round) {
        const Toggle counted;
        for (std::uint32_t device = 0; device < kDeviceCount; ++device) {
            operation(round, device);
        }
    });
}

std::string client_of(std::uint32_t device) { return "plant/dev" + std::to_string(1000 + device); }
std::string topic_of(std::uint32_t device) { return client_of(device) + "/up"; }

// 200 bytes of JSON.
std::string telemetry(int temperature) {
    std::string json = R"({"serial":"A1B2C3D4E5","firmware":"1.20.3","state":"on","uptime":86400,)"
                       R"("rssi":-61,"humidity":40.25,"rpm":1480,"temp":)" +
                       std::to_string(temperature) + R"(,"note":")";
    json.resize(198, 'x');
    return json + "\"}";
}

// --- The gateway ---------------------------------------------------------------------------------

std::string publish_packet(std::uint32_t device) {
    const std::string topic = topic_of(device);
    const std::string payload = telemetry(20);
    std::string bytes;
    CW_CHECK(
        mqtt::encode(mqtt::Publish{.topic = topic, .packet_id = 7, .qos = 1, .payload = payload},
                     mqtt::Version::k5, bytes));
    return bytes;
}

template <typename Make>
auto for_each_device(Make make) {
    std::vector<decltype(make(0U))> all;
    all.reserve(kDeviceCount);
    for (std::uint32_t device = 0; device < kDeviceCount; ++device) {
        all.push_back(make(device));
    }
    return all;
}

void decode_publish() {
    const auto packets = for_each_device(publish_packet);
    count_each([&](std::uint32_t /*round*/, std::uint32_t device) {
        const auto result = mqtt::decode(packets[device], {.version = mqtt::Version::k5});
        CW_CHECK(std::holds_alternative<mqtt::Decoded>(result));
    });
}

// The session of an MQTT 5.0 client that is online and has an inbox.
struct OnlineSession {
    static constexpr std::uint64_t kNonce = 5;
    static constexpr std::uint64_t kEpoch = 9;
    static constexpr MonoMs kNow = 1000;

    OnlineSession() {
        mqtt::Connect connect;
        connect.version = mqtt::Version::k5;
        connect.client_id = "plant/dev1000";
        connect.keep_alive_s = 60;
        connect.properties.session_expiry_interval_s = 3600;
        machine.on_packet(connect, kNow, true, effects);
        std::string detail;
        encode(OpenAnswer{kEpoch, 3600, false}, detail);
        answer(detail);
        CW_CHECK(machine.online());
        effects.clear();
    }
    // Gives the session the core's result for the command that it has just submitted.
    void answer(std::string_view detail) {
        const std::uint64_t token = effects.submissions.at(0).token;
        effects.clear();
        machine.on_result(token, ResultCode::kOk, detail, effects);
    }

    session::Limits limits;
    session::Counters counters;
    session::Effects effects;
    session::Session machine{kNonce, {"192.0.2.1"}, limits, counters, 1, kNow};
};

// From a decoded PUBLISH to its command, and from the result to the bytes of the PUBACK.
void session_publish() {
    OnlineSession online;
    const std::string topic = topic_of(0);
    const std::string payload = telemetry(20);
    const mqtt::Packet packet =
        mqtt::Publish{.topic = topic, .packet_id = 7, .qos = 1, .payload = payload};
    count_each([&](std::uint32_t /*round*/, std::uint32_t /*device*/) {
        online.machine.on_packet(packet, OnlineSession::kNow, true, online.effects);
        online.answer({});
        CW_CHECK(online.effects.bytes.starts_with('\x40'));
        online.effects.clear();
    });
    CW_CHECK(online.counters.publishes_ok == online.counters.publishes_received[1]);
}

// From a delivery at QoS 1 to the bytes of its PUBLISH, and from the PUBACK to the acknowledgement.
void session_deliver() {
    OnlineSession online;
    const Message message{SharedBytes::copy(topic_of(0)),
                          SharedBytes::take(make_body("", telemetry(20))), 0};
    Delivery delivery;
    delivery.nonce = OnlineSession::kNonce;
    delivery.epoch = OnlineSession::kEpoch;
    delivery.qos = 1;
    count_each([&](std::uint32_t /*round*/, std::uint32_t /*device*/) {
        ++delivery.n;
        online.machine.on_delivery(delivery, message, {1, OnlineSession::kNow}, online.effects);
        CW_CHECK(online.effects.bytes.starts_with('\x32'));
        online.effects.clear();
        online.machine.on_packet(mqtt::Puback{packet_id_of(delivery.n)}, OnlineSession::kNow, true,
                                 online.effects);
        CW_CHECK(online.effects.acknowledged.size() == 1);
        online.effects.clear();
    });
}

// --- Apply ---------------------------------------------------------------------------------------

// The table stands in for RocksDB and is no part of the product, so its work is left out.
class UncountedKv final : public state::Kv {
public:
    bool get(std::string_view key, std::string& value) override {
        const Toggle uncounted;
        return table_.get(key, value);
    }
    void scan(std::string_view from, std::string_view to, Visitor visitor) override {
        const Toggle uncounted;
        table_.scan(from, to, [&](std::string_view key, std::string_view value) {
            const Toggle counted;
            return visitor(key, value);
        });
    }
    void put(std::string_view key, std::string_view value) override {
        const Toggle uncounted;
        table_.put(key, value);
    }
    void erase(std::string_view key) override {
        const Toggle uncounted;
        table_.erase(key);
    }
    void commit(Index applied) override {
        const Toggle uncounted;
        table_.commit(applied);
    }
    [[nodiscard]] Index applied() const override { return table_.applied(); }

private:
    sim::MemoryKv table_;
};

// A set at the newest level, with one gateway loop on which every device is connected.
class ConnectedSet {
public:
    ConnectedSet() {
        CW_CHECK(machine_.load().has_value());
        StateLimits limits;
        limits.level = kLevel;
        perform(limits);
        stream_ = static_cast<StreamId>(ByteReader(perform(Hello{1, 1, 0, 0})).varint());
        epochs_ = for_each_device([&](std::uint32_t device) { return open(client_of(device), 0); });
    }

    // Returns the epoch.
    std::uint64_t open(std::string_view client_id, std::uint32_t expiry_s) {
        Open command;
        command.client_id = client_id;
        command.nonce = seq_ + 1;
        command.session_expiry_interval_s = expiry_s;
        OpenAnswer answer;
        CW_CHECK(decode(perform(command), answer));
        return answer.epoch;
    }
    // Applies an entry of one command, and returns the detail of its result.
    template <typename Command>
    std::string perform(const Command& command) {
        std::string entry = new_entry();
        append(command, entry);
        const state::Outputs out = apply(std::move(entry));
        const CommandResult& result =
            stream_ == 0 ? out.leader.at(0) : out.streams.at(0).results.at(0);
        CW_CHECK(result.code == ResultCode::kOk);
        return result.detail;
    }
    // Applies an entry with a QoS 1 publish of each device, and returns the number of deliveries.
    std::size_t publish(std::string_view rule_outputs, ResultCode expected) {
        const std::string body = make_body("", telemetry(20));
        std::string entry = new_entry();
        for (std::uint32_t device = 0; device < kDeviceCount; ++device) {
            const std::string client_id = client_of(device);
            const std::string topic = topic_of(device);
            Publish command;
            command.epoch = epochs_[device];
            command.client_id = client_id;
            command.topic = topic;
            command.body = body;
            command.packet_id = 7;
            command.outputs = rule_outputs;
            append(command, entry);
        }
        const state::Outputs out = apply(std::move(entry));
        const StreamOutputs& stream = out.streams.at(0);
        CW_CHECK(stream.results.size() == kDeviceCount);
        for (const CommandResult& result : stream.results) {
            CW_CHECK(result.code == expected);
        }
        return stream.deliveries.size();
    }
    [[nodiscard]] state::Statistics statistics() const { return machine_.statistics(); }

private:
    std::string new_entry() {
        std::string entry;
        begin_entry(++time_, entry);
        return entry;
    }
    template <typename Command>
    void append(const Command& command, std::string& entry) {
        std::string bytes;
        encode(CommandHeader{{}, stream_, stream_ == 0 ? 1 : ++seq_}, command, bytes);
        append_frame(bytes, entry);
    }
    state::Outputs apply(std::string entry) {
        const SharedBytes bytes = SharedBytes::take(std::move(entry));
        index_ = index_.next();
        state::Outputs out;
        const Toggle counted;
        machine_.apply(index_, bytes, out);
        machine_.commit();
        return out;
    }

    UncountedKv kv_;
    state::Machine machine_{kv_};
    Index index_;
    SetMs time_ = 1'000'000;
    StreamId stream_ = 0;
    std::uint64_t seq_ = 0;
    std::vector<std::uint64_t> epochs_;
};

void apply_no_subscriber() {
    ConnectedSet set;
    run_rounds([&](std::uint32_t /*round*/) { set.publish({}, ResultCode::kNoSubscribers); });
}

// The subscriber has an inbox, and acknowledges the messages of each entry with one command.
void apply_subscriber() {
    ConnectedSet set;
    Subscribe subscribe;
    subscribe.epoch = set.open("apps/reader", 3600);
    subscribe.filters.push_back({"plant/+/up", 0, 1});
    set.perform(subscribe);
    run_rounds([&](std::uint64_t round) {
        CW_CHECK(set.publish({}, ResultCode::kOk) == kDeviceCount);
        set.perform(Ack{{{subscribe.epoch, round * kDeviceCount + 1, (round + 1) * kDeviceCount}}});
    });
    CW_CHECK(set.statistics().inbox_messages == 0);
}

// Each filter comes before the 20,000 that the session has, and goes again.
void apply_crowded_subscribe() {
    constexpr std::uint32_t kHeld = 20'000;
    ConnectedSet set;
    StateLimits limits;
    limits.level = kLevel;
    limits.subscriptions_per_session_max = 2 * std::uint64_t{kHeld};
    set.perform(limits);
    const std::uint64_t epoch = set.open("apps/reader", 0);
    const auto subscribe = [&](const std::vector<std::string>& filters) {
        Subscribe command{epoch, {}};
        for (const std::string& filter : filters) {
            command.filters.push_back({filter, 0, 0, false, false, 2});
        }
        set.perform(command);
    };
    std::vector<std::string> held;
    held.reserve(kHeld);
    for (std::uint32_t number = 0; number < kHeld; ++number) {
        held.push_back("works/" + std::to_string(kHeld + number));
    }
    subscribe(held);
    const std::vector<std::string> topics = for_each_device(topic_of);
    run_rounds([&](std::uint32_t /*round*/) {
        subscribe(topics);
        set.perform(Unsubscribe{epoch, {topics.begin(), topics.end()}});
    });
    CW_CHECK(set.statistics().subscriptions == kHeld);
}

void apply_into_queue() {
    ConnectedSet set;
    const std::string body = make_body("", R"({"device":"dev1000","t":31})");
    RouteOutput output;
    output.kind = RouteKind::kQueue;
    output.target = "hot";
    output.body = body;
    std::string outputs;
    append_route_output(output, outputs);
    run_rounds([&](std::uint32_t /*round*/) { set.publish(outputs, ResultCode::kOk); });
    CW_CHECK(set.statistics().queues.at(0).messages ==
             std::uint64_t{kWarmRounds + kCountedRounds} * kDeviceCount);
}

// --- Routing -------------------------------------------------------------------------------------

// Each topic meets its device's filter and one with a wildcard, and tries another wildcard in vain.
void trie_match() {
    TopicTrie<std::uint32_t> trie;
    std::vector<std::string> topics;
    for (std::uint32_t device = 0; device < kCountedRounds * kDeviceCount; ++device) {
        trie.insert(topics.emplace_back(topic_of(device)), 1);
    }
    trie.insert("plant/+/up", 2);
    trie.insert("+/+/alarm/#", 4);
    count_each([&](std::uint32_t round, std::uint32_t device) {
        std::uint32_t sum = 0;
        trie.match(topics[round % kCountedRounds * kDeviceCount + device],
                   [&](std::uint32_t value) { sum += value; });
        CW_CHECK(sum == 3);
    });
}

void evaluate_rule(int temperature, std::size_t output_count) {
    const rules::SourceFile file{
        "hot.json", R"([{"id": "hot", "actions": [{"queue": {"name": "hot"}}], "sql": ")"
                    R"(SELECT topic(2) AS device, payload.temp AS t FROM 'plant/+/up' )"
                    R"(WHERE payload.temp > 30"}])"};
    const auto compiled = rules::RuleSet::compile({&file, 1});
    CW_CHECK(compiled.has_value());
    const rules::RuleSet& set = **compiled;
    auto counters = set.make_counters();
    const auto topics = for_each_device(topic_of);
    const auto clients = for_each_device(client_of);
    const std::string payload = telemetry(temperature);
    rules::Evaluator evaluator;
    rules::Evaluation out;
    Random random(1);
    rules::MessageView message;
    message.payload = payload;
    count_each([&](std::uint32_t /*round*/, std::uint32_t device) {
        message.topic = topics[device];
        message.clientid = clients[device];
        evaluator.evaluate(set, message, {.now_ms = 1, .random = random}, counters, out);
        CW_CHECK(out.outputs.size() == output_count && out.failures.empty());
    });
    CW_CHECK(counters.at(0).matched == std::uint64_t{kWarmRounds + kCountedRounds} * kDeviceCount);
}

struct HotPath {
    const char* name;
    void (*run)();
};

constexpr std::array kHotPaths{
    HotPath{"decode_publish", decode_publish},
    HotPath{"session_publish", session_publish},
    HotPath{"session_deliver", session_deliver},
    HotPath{"apply_no_subscriber", apply_no_subscriber},
    HotPath{"apply_subscriber", apply_subscriber},
    HotPath{"apply_crowded_subscribe", apply_crowded_subscribe},
    HotPath{"apply_into_queue", apply_into_queue},
    HotPath{"trie_match", trie_match},
    HotPath{"rule_does_not_fire", [] { evaluate_rule(20, 0); }},
    HotPath{"rule_fires", [] { evaluate_rule(31, 1); }},
};

}  // namespace
}  // namespace causeway

int main(int argc, char** argv) {
    for (const causeway::HotPath& path : causeway::kHotPaths) {
        if (argc == 1) {
            std::puts(path.name);
        } else if (std::string_view(argv[1]) == path.name) {
            path.run();
            std::printf("%u\n", causeway::kCountedRounds * causeway::kDeviceCount);
            return 0;
        }
    }
    return argc == 1 ? 0 : 2;
}
