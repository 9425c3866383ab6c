#include "test/sim/cluster/stream_apps.h"

#include <algorithm>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "core/message/body.h"

namespace causeway::sim {

class StreamApps::Rules final : public Router {
public:
    explicit Rules(StreamApps& apps) : apps_(apps) {}

    std::uint64_t route(const Publish& publish, SetMs /*now*/, std::string& outputs) override {
        const std::uint64_t id = id_of(parse_body(publish.body).payload);
        const std::string body = make_body({}, payload_of(id));
        for (const Role role : {kJournal, kKeyed, kScratch}) {
            const std::string_view key = role == kJournal ? "" : publish.topic;
            append_route_output(
                {RouteKind::kStream, apps_.names_[role], key, body, 0, 0, false, {}}, outputs);
        }
        return 1;
    }
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return topic.starts_with("d/");
    }
    [[nodiscard]] bool has_streams() const override { return true; }
    [[nodiscard]] std::uint64_t generation() const override { return 1; }
    [[nodiscard]] std::vector<std::string> declarations() const override {
        std::string command;
        streaming::encode(CommandHeader{},
                          streaming::Declare{apps_.names_[kJournal], apps_.settings_[kJournal]},
                          command);
        return {command};
    }

private:
    StreamApps& apps_;
};

StreamApps::StreamApps(World& world, Fleet& fleet, ClusterChecker& logs, bool short_of_room)
    : requests_(world, fleet),
      world_(world),
      names_{"journal", "keyed", "scratch", "brief", "ledger", "table"} {
    Random& random = world.random;
    const std::string suffix = std::to_string(random.below(100));  // A name decides its home.
    for (std::size_t role = 0; role < kRoles; ++role) {
        names_[role] += suffix;
        settings_[role].partitions = static_cast<std::uint32_t>(random.between(1, 4));
    }
    (random.chance(1, 3) ? settings_[kBrief].retention_bytes : settings_[kBrief].retention_ms) =
        random.between(100, 1'000);
    requests_.short_of_room = short_of_room;
    for (const Role role : {kJournal, kLedger}) {
        settings_[role].retention_kind = streaming::RetentionKind::kWritten;
    }
    settings_[kBrief].captures = {"d/p0/t0"};
    settings_[kTable].deletes = false;
    settings_[kTable].compacts = true;
    settings_[kTable].tombstone_retention_ms = 1'000;
    for (const Role role : {kBrief, kLedger, kLedger, kTable}) {
        producers_.emplace_back(requests_, logs, names_[role]);
    }
    using Options = StreamConsumer::Options;
    for (const char* instance : {"", "", "static"}) {
        consumers_.emplace_back(requests_, Options{"workers" + suffix, names_[kLedger], instance});
    }
    consumers_.emplace_back(requests_, Options{"steady" + suffix, names_[kLedger], "", true});
    world_.after(300 * kMs, [this] { act(); });
}

std::unique_ptr<Router> StreamApps::make_router() { return std::make_unique<Rules>(*this); }

void StreamApps::act() {
    if (listed_) {
        return;
    }
    Random& random = world_.random;
    world_.after(world_.delay(0, 90 * kMs), [this] { act(); });
    const auto role = static_cast<Role>(random.below(kRoles));
    const partitions::StreamPtr stream = requests_.find(names_[role]);
    if (!stream) {
        look(role);
    }
    if (!stream || requests_.finishing || requests_.fleet.rests()) {
        return;
    }
    const StreamPart part{stream, static_cast<std::uint32_t>(random.below(stream->slots.size()))};
    if (role == kScratch) {
        renew_scratch();
    } else if (role == kLedger && requests_.one_in(8)) {
        requests_.one_in(5) ? grow() : truncate(part);
    } else {
        probe(part);
    }
}

void StreamApps::look(Role role) {
    requests_.visit([this, role](partitions::Client& client) {
        const auto learn = [this](streaming::Fault, const auto& found) { requests_.learn(found); };
        client.catalog.find(
            names_[role], [this, role, learn, &client](streaming::Fault fault, const auto& found) {
                learn(fault, found);
                if (fault == streaming::Fault::kNotFound && role >= kBrief) {
                    client.catalog.create(names_[role], settings_[role], learn);
                }
            });
    });
}

// Mostly at the end that another gateway has told, which a deposed leader does not know.
void StreamApps::probe(const StreamPart& part) {
    const streaming::Offset end = requests_.end_of(part);
    if (requests_.one_in(8)) {
        requests_.ask_bounds(part, streaming::Locate{part.id()}, [](const auto&) {});
    } else {
        const streaming::Offset from = requests_.one_in(3) ? world_.random.below(end + 3) : end;
        requests_.fetch(part, from, false, [](const auto&) {});
    }
}

void StreamApps::truncate(const StreamPart& part) {
    const streaming::Offset end = requests_.end_of(part);
    const streaming::Offset before = requests_.one_in(3) ? end : world_.random.below(end + 1);
    std::uint64_t& highest = requests_.history.truncated[part.key()];
    highest = std::max(highest, before);
    requests_.ask_bounds(part, streaming::Truncate{part.id(), before}, [](const auto&) {});
}

void StreamApps::grow() {
    requests_.visit([this](partitions::Client& client) {
        client.catalog.change(
            names_[kLedger], [](auto& settings) { return ++settings.partitions <= 6; },
            [this](streaming::Fault, const auto& grown) { requests_.learn(grown); });
    });
}

// It is read often, since it does not last. Either the administrator makes it again, or the rule.
void StreamApps::renew_scratch() {
    const partitions::StreamPtr stream = requests_.find(names_[kScratch]);
    for (std::uint32_t index = 0; index < stream->slots.size(); ++index) {
        requests_.fetch({stream, index}, 0, true, [](const auto&) {});
    }
    if (!requests_.one_in(4)) {
        look(kScratch);
        return;
    }
    requests_.visit([this](partitions::Client& client) {
        const std::string& name = names_[kScratch];
        client.calls.call(
            slot_of(name), streaming::Delete{name},
            [this, name, call = world_.now()](const streaming::Answer& answer) {
                if (answer.fault == streaming::Fault::kNone) {
                    requests_.history.deletions.push_back({name, call, answer.number});
                    ++requests_.totals.deletions;
                }
            });
        if (!requests_.one_in(4)) {
            client.catalog.create(
                name, {}, [this](streaming::Fault, const auto& made) { requests_.learn(made); });
        }
    });
}

std::string StreamApps::unfinished() const {
    if (!std::all_of(producers_.begin(), producers_.end(), std::mem_fn(&StreamProducer::idle))) {
        return "a producer's batch is never taken";
    }
    return std::all_of(consumers_.begin(), consumers_.end(), std::mem_fn(&StreamConsumer::settled))
               ? ""
               : "a consumer group does not become stable";
}

void StreamApps::stop_consumers() {
    for (StreamConsumer& consumer : consumers_) {
        consumer.stop();
    }
}

void StreamApps::read_all() {
    if (has_read_all()) {
        return;
    }
    world_.after(300 * kMs, [this] { read_all(); });
    if (listed_) {
        read_rest();
        return;
    }
    requests_.visit([this](partitions::Client& client) {
        client.catalog.list([this](streaming::Fault fault, const auto& streams) {
            listed_ = listed_ || fault == streaming::Fault::kNone;
            for (const partitions::StreamPtr& stream : streams) {
                requests_.learn(stream);
                for (std::uint32_t index = 0; index < stream->slots.size(); ++index) {
                    unread_[{stream->id, index}] = {stream, index};
                }
            }
        });
    });
}

void StreamApps::read_rest() {
    for (const auto& unread : unread_) {
        const StreamPart& part = unread.second;
        requests_.ask_bounds(part, streaming::Locate{part.id()}, [this, part](const auto& bounds) {
            requests_.fetch(part, bounds.start, true, [this, part, bounds](const auto& fetched) {
                if (fetched.next >= bounds.end) {
                    unread_.erase(part.id());
                }
            });
        });
    }
}

void StreamApps::note_publishes() {
    const History& devices = requests_.fleet.history;
    std::map<std::uint64_t, StreamHistory::Write> all;
    std::map<std::uint64_t, std::uint64_t> unrefused;  // sendings
    for (const Event& event : devices.events) {
        if (event.kind == EventKind::kSent) {
            const bool again = all.contains(event.id);
            all[event.id].flow = absl::StrCat(event.who, " ", event.topic, " ", event.qos + 0);
            all[event.id].once = !again || event.qos == 2;
            ++unrefused[event.id];
        } else if (event.kind == EventKind::kAcknowledged) {
            all[event.id].span.done = event.at_us;
        } else if (event.kind == EventKind::kRefused) {
            all[event.id].refused = --unrefused[event.id] == 0;
        }
    }
    for (const auto& [id, publish] : all) {
        for (const Role role : {kJournal, kKeyed, kScratch, kBrief}) {
            StreamHistory::Write write = publish;
            write.owed = role <= (requests_.short_of_room ? kJournal : kKeyed);
            // Where its first copy may never have been seen, a repeat passes for a late one.
            write.flow = write.owed || write.once ? write.flow : "";
            requests_.history.writes[{names_[role], id}] = write;
        }
    }
}

void StreamApps::judge(const streaming::Totals& counted) {
    note_publishes();
    std::vector<std::string> all = check_streams(requests_.history);
    const streaming::RecordCounts& records = counted.records;
    if (records.appended != records.retained + records.expired + records.compacted +
                                records.deleted + counted.moved ||
        counted.made != counted.routed + counted.dropped || counted.forwarded != counted.arrived ||
        counted.waiting != 0) {
        all.emplace_back("counts: those of the sets do not add up");
    }
    if (!all.empty()) {
        world_.fail("stream " + absl::StrJoin(all, "\nstream "));
    }
    StreamTotals& reached = requests_.totals;
    reached.routed = counted.routed;
    reached.forwarded = counted.forwarded;
    reached.dropped = counted.dropped;
    reached.expired = records.expired;
    reached.compacted = records.compacted;
}

}  // namespace causeway::sim
