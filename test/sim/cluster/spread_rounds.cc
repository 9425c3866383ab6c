#include "test/sim/cluster/spread_rounds.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

#include "core/state/session/hints.h"

namespace causeway::sim {
namespace {

constexpr TimeUs kWayHeld = 300 * kMs;

}  // namespace

// A crowd costs more than all other rounds together, so only the last round has one.
void SpreadRounds::begin_round() {
    invariant_ = "INV-hint-covers";
    if (rounds_left_ == 0) {
        crowd_round();
    } else if (rounds_left_ % 2 == 0) {
        hint_round();
    } else {
        invariant_ = "retained";
        retained_round();
    }
}

std::string SpreadRounds::name() {
    return absl::StrCat("h/c", ++names_, "-", world_.random.below(1000));
}

std::vector<Probe*> SpreadRounds::connect(Probe& watcher) {
    std::vector<Probe*> writers(4);
    std::ranges::generate(writers, [this] { return &add_probe(name()); });
    steps_.push_back({"clients connect", [&watcher, writers] {
                          watcher.connect({}).write();
                          for (Probe* writer : writers) {
                              writer->connect({}).write();
                          }
                      }});
    return writers;
}

void SpreadRounds::expect_all(const char* what, Probe& watcher, const std::vector<Probe*>& writers,
                              const std::string& topic) {
    steps_.push_back({what,
                      [writers, topic, this] {
                          for (Probe* writer : writers) {
                              writer->publish(topic, "word", world_.random.chance(1, 2) ? 1 : 2);
                              writer->write();
                          }
                      },
                      [&watcher, writers] { return watcher.got.size() >= writers.size(); }});
}

// The owner hears of the filter at once, and the other homes hear of its hint late.
void SpreadRounds::hint_round() {
    const std::string client_id = name();
    Probe& watcher = add_probe(client_id);
    const std::string topic = absl::StrCat(kPrefix, "/hint", ++names_);
    const std::vector<Probe*> writers = connect(watcher);
    steps_.push_back({"a client subscribes", [&watcher, client_id, topic, this] {
                          for (const GroupId to : fleet_.sets()) {
                              if (to != set_of(kPrefix)) {
                                  cluster_.network.hold(set_of(client_id), to, kWayHeld);
                              }
                          }
                          watcher.subscribe(topic, 1).write();
                      }});
    expect_all("all that is published behind a SUBACK arrives", watcher, writers, topic);
}

// The last two filters share a hint, and one of them ends.
void SpreadRounds::crowd_round() {
    constexpr std::uint64_t kLast = state::RoutingHints::kExactHintsPerFilterPatternMax + 1;
    const auto topic = [](std::uint64_t n) { return absl::StrCat(kPrefix, "/crowd/", n); };
    Probe& watcher = add_probe(name());
    const std::vector<Probe*> writers = connect(watcher);
    // In several steps, because each has a time limit.
    for (std::uint64_t first = 0; first <= kLast; first += 16) {
        steps_.push_back({"a client subscribes", [&watcher, topic, first] {
                              for (std::uint64_t n = first; n < first + 16 && n <= kLast; ++n) {
                                  watcher.subscribe(topic(n), 1);
                              }
                              watcher.write();
                          }});
    }
    steps_.push_back({"a client unsubscribes",
                      [&watcher, topic] { watcher.unsubscribe(topic(kLast - 1)).write(); }});
    steps_.push_back({"time passes", [this] { wait_until_ = world_.now() + kWayHeld; },
                      [this] { return world_.now() >= wait_until_; }});
    expect_all("a hint outlasts one of its filters", watcher, writers, topic(kLast));
}

void SpreadRounds::retained_round() {
    const std::string client_id = name();
    Probe& writer = add_probe(client_id);
    Probe& reader = add_probe(name());
    const std::string topic = absl::StrCat(kPrefix, "/state", ++names_);
    steps_ = {{"a message is retained",
               [&writer, &reader, topic] {
                   writer.connect({}).publish(topic, "old", 1, true).write();
                   reader.connect({}).write();
               }},
              {"another takes its place",
               [&writer, client_id, topic, this] {
                   cluster_.network.hold(set_of(client_id), set_of(kPrefix), kWayHeld);
                   writer.publish(topic, "new", world_.random.chance(1, 2) ? 1 : 2, true).write();
               }},
              {"a subscriber gets it", [&reader, topic] { reader.subscribe(topic, 1).write(); },
               [&reader] { return !reader.got.empty(); }},
              {"", [&reader, this] {
                   if (reader.got.front().payload != "new") {
                       fail("a SUBSCRIBE behind the answer reads" + payloads_of(reader));
                   }
               }}};
}

}  // namespace causeway::sim
