#include "test/sim/cluster/one_broker.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

// Longer than a member is away, and short enough for its inbox to be gone when the run ends.
constexpr std::uint32_t kProbeExpiryS = 10;

std::size_t distinct(const std::vector<Probe*>& probes, char first) {
    std::set<std::string_view> all;
    for (const Probe* probe : probes) {
        for (const Probe::Got& one : probe->got) {
            if (one.payload.front() == first) {
                all.insert(one.payload);
            }
        }
    }
    return all.size();
}

}  // namespace

void OneBroker::judge(std::uint32_t rounds, std::uint32_t burst_at) {
    Rounds::judge(rounds);
    burst_left_ = rounds - burst_at;
}

void OneBroker::begin_round() {
    // A burst costs more than all other rounds together.
    const bool burst = judged_ ? rounds_left_ == burst_left_ : world_.random.chance(1, 200);
    const std::uint64_t kind = burst ? 0 : 1 + world_.random.below(15);
    invariant_ = kind == 0 ? "INV-paced-replay" : kind < 3 ? "INV-present-first" : "INV-in-turn";
    if (kind == 0) {
        burst_round();
    } else if (kind < 3) {
        crew_round();
    } else if (kind < 6) {
        race_round();
    } else if (kind < 10) {
        will_round();
    } else {
        order_round();
    }
}

Probe& OneBroker::probe() { return add_probe(absl::StrCat("b/c", ++names_)); }

std::string OneBroker::topic() { return absl::StrCat(stem, "b/t", ++names_); }

void OneBroker::order_round() {
    Probe& watcher = probe();
    Probe& caller = probe();
    const std::string hall = topic();
    std::vector<std::uint8_t> qos(2 + world_.random.below(8));
    std::ranges::generate(qos, [this] { return any_qos(); });
    qos.back() = 1;
    // Others come in at the same moment, so that the gateway holds the caller's SUBSCRIBE back.
    std::vector<Probe*> crowd(judged_ && world_.random.chance(1, 2) ? 12 : 0);
    std::ranges::generate(crowd, [this] { return &probe(); });
    const auto burst = [&caller, crowd, hall, qos, this] {
        for (Probe* other : crowd) {
            other->connect({}).subscribe(topic(), 0).write();
        }
        caller.connect({}).publish(hall, "early", any_qos()).subscribe(hall, any_qos());
        for (std::size_t i = 0; i < qos.size(); ++i) {
            caller.publish(hall, std::to_string(i), qos[i]);
        }
        caller.unsubscribe(hall).publish(hall, "late", 1).write();
    };
    const auto compare = [&caller, &watcher, qos, this] {
        std::erase_if(watcher.got, [](const auto& one) { return one.payload.size() > 2; });
        if (!in_order(watcher, qos) || !in_order(caller, qos)) {
            fail(absl::StrCat("of ", qos.size(), " messages a subscriber has", payloads_of(watcher),
                              ", and their publisher", payloads_of(caller)));
        }
    };
    steps_ = {{"a client subscribes",
               [&watcher, hall, this] { watcher.connect({}).subscribe(hall, any_qos()).write(); }},
              {"the last message arrives", burst, [&watcher] { return watcher.has("late"); }},
              {"", compare}};
}

void OneBroker::race_round() {
    Probe& writer = probe();
    Probe& racer = probe();
    Probe& reader = probe();
    const std::string state = topic();
    const auto race = [&writer, &racer, state, this] {
        writer.publish(state, "new", 0, true).write(world_.random.below(3 * kMs));
        racer.subscribe(state, any_qos()).write(world_.random.below(3 * kMs));
    };
    const auto same_value = [&racer, &reader] {
        std::erase_if(racer.got, [](const auto& one) { return one.payload == "end"; });
        return !reader.got.empty() && !racer.got.empty() &&
               racer.got.back().payload == reader.got.back().payload;
    };
    steps_ = {
        {"a message is retained",
         [&writer, &racer, state] {
             writer.connect({}).publish(state, "old", 1, true).write();
             racer.connect({}).write();
         }},
        {"a client subscribes", race},
        {"a later message arrives", [&writer, state] { writer.publish(state, "end", 1).write(); },
         [&racer] { return racer.has("end"); }},
        {"a subscriber ends with the value that is retained",
         [&reader, state] { reader.connect({}).subscribe(state, 1).write(); }, same_value}};
}

void OneBroker::will_round() {
    Probe& watcher = probe();
    Probe& device = probe();
    Probe& neighbour = probe();
    const std::string will = topic();
    const std::string word = world_.random.chance(1, 2) ? will : topic();
    steps_ = {{"clients connect",
               [&watcher, &device, &neighbour, will, word] {
                   neighbour.connect({}).write();
                   watcher.connect({}).subscribe(will, 1).subscribe(word, 1).write();
                   device.connect({.will_topic = will}).write();
               }},
              {"a will and the next words arrive",
               [&device, &neighbour, will, word] {
                   for (int i = 0; i < 20; ++i) {  // the will has these in front of it
                       neighbour.publish(will, "noise", 1);
                   }
                   neighbour.write();
                   device.connect({}).publish(word, "online", 0).publish(word, "end", 1).write();
               },
               [&watcher] { return watcher.has("will") && watcher.has("end"); }},
              {"", [&watcher, this] {
                   std::erase_if(watcher.got,
                                 [](const auto& one) { return one.payload == "noise"; });
                   if (watcher.got.front().payload != "will") {
                       fail("a will is not the first of" + payloads_of(watcher));
                   }
               }}};
}

// Several pages, of all sets, for a reader that may have only a quarter of one unread.
void OneBroker::burst_round() {
    constexpr std::size_t kTopics = 150;
    Probe& writer = probe();
    Probe& reader = probe();
    const std::uint8_t qos = any_qos();
    const bool persistent = world_.random.chance(1, 2);
    const Probe::Login login{
        .expiry_s = persistent ? kProbeExpiryS : 0,
        .receive_maximum = static_cast<std::uint16_t>(world_.random.chance(1, 2) ? 10 : 1000),
        .read_delay = persistent && qos != 0 ? 0 : 30 * kMs};
    const std::string shelf = absl::StrCat(stem, "burst", ++names_, "/");
    const auto retain = [&writer, shelf] {
        writer.connect({});
        for (std::size_t i = 0; i < kTopics; ++i) {
            writer.publish(absl::StrCat(shelf, i), absl::StrCat("r", i, std::string(4000, ' ')), 1,
                           true);
        }
        writer.write();
    };
    steps_ = {{"messages are retained", retain},
              {"a subscriber gets all retained messages",
               [&reader, login, shelf, qos] {
                   reader.connect(login).subscribe(shelf + "+", qos).write();
               },
               [&reader] {
                   return reader.got.size() >= kTopics && distinct({&reader}, 'r') == kTopics;
               }}};
}

void OneBroker::crew_round() {
    constexpr std::size_t kJobs = 12;
    Probe& boss = probe();
    const std::vector<Probe*> crew{&probe(), &probe(), &probe(), &probe()};
    const std::string jobs = absl::StrCat(stem, "crew", ++names_);
    const bool one_topic = world_.random.chance(1, 2);
    const auto send_jobs = [&boss, jobs, one_topic](char batch) {
        for (std::size_t i = 0; i < kJobs; ++i) {
            boss.publish(absl::StrCat(jobs, "/", one_topic ? 0 : i), batch + std::to_string(i), 1);
        }
        boss.write();
    };
    const auto join = [&boss, crew, filter = "$share/g/" + jobs + (one_topic ? "/0" : "/+")] {
        boss.connect({}).write();
        for (Probe* member : crew) {
            member->connect({.expiry_s = kProbeExpiryS}).subscribe(filter, 1).write();
        }
    };
    steps_ = {{"members join", join},
              {"the one member that is connected gets all",
               [crew, send_jobs] {
                   std::for_each(crew.begin() + 1, crew.end(), [](Probe* one) { one->cut(); });
                   send_jobs('a');
               },
               [crew] { return distinct(crew, 'a') == kJobs; }},
              {"messages are taken while all are away",
               [crew, send_jobs] {
                   crew.front()->cut();
                   send_jobs('b');
               }},
              {"the first member to return gets all",
               [crew] { crew.back()->connect({.expiry_s = kProbeExpiryS}).write(); },
               [crew] { return distinct(crew, 'b') == kJobs; }}};
}

}  // namespace causeway::sim
