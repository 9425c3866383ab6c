#include "test/sim/cluster/stream_consumer.h"

#include <absl/strings/str_cat.h>

namespace causeway::sim {

namespace cg = streaming::group;

StreamConsumer::StreamConsumer(StreamRequests& requests, Options options)
    : requests_(requests),
      world_(requests.world),
      options_(std::move(options)),
      who_{"", options_.instance} {
    act();
}

void StreamConsumer::act() {
    if (stopped_) {
        return;
    }
    world_.after(options_.steady ? 150 * kMs : world_.delay(100 * kMs, 600 * kMs),
                 [this] { act(); });
    if (requests_.find(options_.stream) && world_.now() >= waits_until_) {
        advance();
    }
}

void StreamConsumer::advance() {
    stream_ = requests_.find(options_.stream);  // An assignment may have its newest partitions.
    waits_until_ = stage_ == Stage::kConsuming ? 0 : world_.now() + kSecond;
    switch (stage_) {
        case Stage::kJoining:
            return join();
        case Stage::kSyncing:
            return sync();
        case Stage::kResuming:
            return resume();
        case Stage::kConsuming:
            return consume();
    }
}

void StreamConsumer::enter(Stage stage) {
    if (world_.traced()) {
        world_.note(absl::StrCat("member '", who_.member, "' of ", options_.group, " enters stage ",
                                 static_cast<int>(stage), " of ", joined_.generation));
    }
    stage_ = stage;
    settled_ = false;
    ++turn_;
    advance();
}

void StreamConsumer::ask(What what, const std::function<void(const Answer&)>& then) {
    const auto done = [this, then, turn = turn_](streaming::Fault fault, const Answer& answer) {
        if (fault == streaming::Fault::kNone && turn == turn_ && !stopped_ && requests_.hears()) {
            answer.refusal == cg::Refusal::kNone ? then(answer) : refused(answer);
        }
    };
    requests_.visit(
        [done, command = cg::Command{options_.group, std::move(what)}](partitions::Client& client) {
            const std::uint64_t call = client.groups.call(command, done, 500);
            // The client gives up, and closes its connection.
            client.sets.after(3'000, [&client, call] { client.groups.cancel(call); });
        });
}

void StreamConsumer::refused(const Answer& answer) {
    if (answer.refusal == cg::Refusal::kUnknownMember && options_.steady && settled_) {
        world_.fail("INV-group-outage: a member was expelled though it never fell silent");
    }
    if (answer.refusal == cg::Refusal::kMemberIdRequired) {
        who_.member = answer.member;
    } else if (answer.refusal == cg::Refusal::kUnknownMember ||
               answer.refusal == cg::Refusal::kFenced) {
        who_.member.clear();
    }
    enter(Stage::kJoining);
}

void StreamConsumer::join() {
    // A static member without an id fences its own earlier try, which must not make it try again.
    turn_ += who_.member.empty() ? 1 : 0;
    const std::uint32_t rebalance_ms = options_.steady ? 600'000 : 2'000;
    ask(cg::Join{who_, "consumer", {"c", "", cg::kSessionMsMin, rebalance_ms, {{"turns"}}}, true},
        [this](const Answer& answer) {
            joined_ = answer;
            who_.member = answer.member;
            enter(Stage::kSyncing);
        });
}

// An assignment is a byte for each partition. They rotate, so that an old one would collide.
void StreamConsumer::sync() {
    cg::Sync command{who_, joined_.generation};
    auto& shares = command.shares;
    for (const cg::MemberView& member : joined_.members) {
        shares.push_back({member.who.member});
    }
    for (std::size_t i = 0; i < stream_->slots.size() && !shares.empty(); ++i) {
        shares[(i + joined_.generation) % shares.size()].assignment += static_cast<char>(i);
    }
    ask(command, [this](const Answer& answer) {
        const std::vector<std::uint32_t> own(answer.assignment.begin(), answer.assignment.end());
        requests_.history.grants.push_back({options_.group, joined_.generation,
                                            who_.instance.empty() ? who_.member : who_.instance,
                                            own, world_.now()});
        ++requests_.totals.assignments;
        positions_.clear();
        for (const std::uint32_t index : own) {
            positions_[index] = 0;
        }
        enter(options_.steady ? Stage::kConsuming : Stage::kResuming);
    });
}

void StreamConsumer::resume() {
    ask(cg::ReadOffsets{}, [this, call = world_.now()](const Answer& answer) {
        for (auto& [index, offset] : positions_) {
            StreamHistory::Resumption read{options_.group, {stream_->id, index}, call};
            for (const cg::Position& position : answer.positions) {
                if (position.partition.index == index) {
                    offset = read.offset = position.offset;
                    read.commit = std::stoull(position.note);
                }
            }
            requests_.history.resumptions.push_back(read);
        }
        enter(Stage::kConsuming);
    });
}

void StreamConsumer::consume() {
    if (!options_.steady && !requests_.finishing && requests_.one_in(30)) {
        if (who_.instance.empty() && !requests_.one_in(3)) {
            ask(cg::Leave{{who_}}, [](const Answer&) {});
        }
        who_.member.clear();
        enter(Stage::kJoining);
        return;
    }
    ask(cg::Heartbeat{who_, joined_.generation},
        [this](const Answer&) { settled_ = options_.steady || requests_.finishing; });
    if (options_.steady || positions_.empty()) {
        return;
    }
    const auto place = static_cast<std::ptrdiff_t>(world_.random.below(positions_.size()));
    const StreamPart part{stream_, std::next(positions_.begin(), place)->first};
    const std::uint32_t generation = joined_.generation - (requests_.one_in(10) ? 1 : 0);
    requests_.fetch(part, positions_[part.index], false,
                    [this, part, generation, turn = turn_](const streaming::Fetched& fetched) {
                        const streaming::Offset next = std::max(fetched.next, fetched.start);
                        if (turn == turn_) {
                            positions_[part.index] = next;
                        }
                        commit(part, next, generation);
                    });
}

void StreamConsumer::commit(const StreamPart& part, streaming::Offset offset,
                            std::uint32_t generation) {
    const std::size_t place = requests_.history.commits.size();
    requests_.history.commits.push_back(
        {options_.group, part.key(), {world_.now()}, offset, generation});
    const auto done = [this, place](streaming::Fault fault, const Answer& answer) {
        StreamHistory::Commit& noted = requests_.history.commits[place];
        if (fault == streaming::Fault::kNone && answer.refusal == cg::Refusal::kNone) {
            noted.span.done = world_.now();
            ++requests_.totals.commits;
        } else if (fault != streaming::Fault::kUnknown) {
            noted.refused = true;
            ++requests_.totals.commits_refused;
        }
    };
    const cg::Command command{
        options_.group, cg::Commit{{{part.id(), offset, std::to_string(place)}}, who_, generation}};
    requests_.visit(
        [command, done](partitions::Client& client) { client.groups.call(command, done, 500); });
}

}  // namespace causeway::sim
