// Random queue commands get the answers of queue_model.h. A twin of the machine is never read,
// commits at other times and restarts, and must give the same outputs and tables. CAUSEWAY_SEEDS
// sets how many seeds.
#include "test/core/state/queue/queue_model.h"

#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "test/core/state/queue/queue_app.h"
#include "test/core/state/queue/queue_dice.h"

namespace causeway::state {
namespace {

class QueueTrial {
public:
    explicit QueueTrial(std::uint64_t seed) : random_(seed), of_runs_(seed % 4 == 0) {
        restart_twin();
        apply({rig_.numbered(0, StateLimits{.level = kLevel})});
        model.pass_to(rig_.now());
        perform({definition("q"), definition("r")});
    }

    void turn() {
        constexpr SetMs kJumps[] = {30, 299, 86'400};
        rig_.pass_ms(1000 * (random_.chance(1, 25) ? kJumps[random_.below(3)] : random_.below(3)));
        model.pass_to(rig_.now());
        step_as_a_leader();
        compare("q");
        compare("r");
        std::vector<mq::Command> commands;
        for (std::uint64_t i = 1 + random_.below(of_runs_ ? 2 : 6); i != 0; --i) {
            add(of_runs_ && random_.chance(4, 5) ? run_command() : dice_.command(), commands);
        }
        perform(commands);
    }

    PlainQueues model;

private:
    mq::Command definition(std::string_view name) {
        mq::Settings settings = dice_.settings(name);
        if (of_runs_) {
            settings.ordered = true;
            settings.receive_count_max = settings.delay_s = settings.retention_s = 0;
        }
        return {name, mq::Define{0, settings}};
    }

    // The dice seldom give back the first message of a run while the others are leased.
    mq::Command run_command() {
        const PlainQueues::List& list = model.lists["q"];
        std::vector<const PlainQueues::Letter*> leased;
        bool ready = false;
        for (const auto& [n, letter] : list.owed) {
            ready = ready || model.is_ready(list, letter, true);
            if (letter.leased && letter.lease != 0) {
                leased.push_back(&letter);
            }
        }
        if (ready && random_.chance(3, 4)) {
            return {"q", mq::Receive{8, 60, {}, {}, true}};
        }
        if (leased.empty() || random_.chance(1, 8)) {
            return {"q", mq::Send{QueueApp::words("x1 x2 x3 x4")}};
        }
        using Action = mq::Receipt::Action;
        const auto& letter = *leased[random_.chance(1, 2) ? 0 : random_.below(leased.size())];
        const bool keeps = random_.chance(2, 3);
        mq::Receipt receipt{letter.n, letter.lease, keeps ? Action::kRelease : Action{}, 0, {}};
        if (letter.receives > 1 && random_.chance(1, 2)) {
            --receipt.lease;
            receipt.action = keeps ? Action::kHide : Action::kDelete;
        }
        return {"q", mq::Settle{{receipt}, {}}};
    }

    // Leaves out what has more than one right answer. The workload of the restart test has that
    // too.
    void add(mq::Command command, std::vector<mq::Command>& commands) {
        const PlainQueues::List& list = model.lists[command.name];
        auto* job = std::get_if<mq::StartJob>(&command.action);
        if (std::holds_alternative<mq::Define>(command.action)) {
            return;
        }
        if (job != nullptr) {
            job->order.rate_per_s = 0;
            // A newer message that has its key's turn may keep it.
            if (job->order.kind == mq::JobOrder::Kind::kRewind && list.settings.ordered) {
                commands.push_back(
                    {command.name,
                     mq::StartJob{{.id = random_.next(), .kind = mq::JobOrder::Kind::kDrop}}});
            }
        } else if (auto* receive = std::get_if<mq::Receive>(&command.action)) {
            // A run need not have what its own entry has sent.
            receive->runs = receive->runs && commands.empty();
        }
        commands.push_back(command);
        if (job != nullptr) {
            commands.push_back({command.name, mq::CancelJob{}});
        } else if (std::holds_alternative<mq::Delete>(command.action)) {
            commands.push_back(definition(command.name));
        }
    }

    void perform(const std::vector<mq::Command>& commands) {
        std::vector<std::string> frames;
        frames.reserve(commands.size());
        for (const mq::Command& command : commands) {
            frames.push_back(rig_.numbered(0, command));
        }
        apply(frames);
        for (std::size_t i = 0; i < commands.size(); ++i) {
            mq::Answer answer;
            ASSERT_TRUE(mq::decode(rig_.out().leader.at(i).detail, answer));
            model.expect(commands[i], answer);
            dice_.learn(commands[i].name, answer.messages);
        }
    }

    // Only when the machine asks for it, so a timer that is missing shows.
    void step_as_a_leader() {
        const Machine& machine = rig_.machine();
        std::string step;
        encode_step(0, step);
        for (int i = 0; machine.has_work() ||
                        (machine.next_timer() != 0 && machine.next_timer() <= rig_.now());
             ++i) {
            ASSERT_LT(i, 10) << "the steps do not end";
            apply({step});
        }
    }

    void compare(const std::string& name) {
        const PlainQueues::List& list = model.lists.at(name);
        QueueApp app(rig_, name);
        EXPECT_EQ(app.counts().kept, list.kept.size());
        const mq::View view = app.view(mq::Query::Kind::kMessages, {.max = mq::kReceiveMax});
        const std::vector<mq::Held> all = mq::messages_of(view.messages);
        ASSERT_EQ(all.size(), list.owed.size());
        const std::set<std::uint64_t> before = std::exchange(ready_[name], {});
        const bool woken = woken_.erase(name) != 0;
        for (const mq::Held& held : all) {
            const PlainQueues::Letter& letter = list.owed.at(held.n);
            EXPECT_EQ(held.message.body, letter.message.body);
            EXPECT_EQ(held.standing == mq::Standing::kLeased, letter.leased);
            EXPECT_EQ(held.standing == mq::Standing::kReady, model.is_ready(list, letter, true));
            if (held.standing == mq::Standing::kReady) {
                EXPECT_TRUE(woken || before.contains(held.n)) << "nobody was told of " << held.n;
                ready_[name].insert(held.n);
            }
        }
    }

    void apply(const std::vector<std::string>& frames) {
        std::string bytes;
        begin_entry(rig_.now(), bytes);
        for (const std::string& frame : frames) {
            append_frame(frame, bytes);
        }
        rig_.apply(SharedBytes::copy(bytes));
        woken_.insert(rig_.out().ready_queues.begin(), rig_.out().ready_queues.end());
        Outputs out;
        twin_->apply(rig_.machine().applied(), SharedBytes::copy(bytes), out);
        EXPECT_EQ(to_text(out), to_text(rig_.out()));
        EXPECT_EQ(twin_->next_timer(), rig_.machine().next_timer());
        if (random_.chance(1, 3)) {
            twin_->commit();
            EXPECT_TRUE(twin_kv_.committed() == rig_.kv().committed());
            if (random_.chance(1, 2)) {
                restart_twin();
            }
        }
    }

    void restart_twin() {
        twin_ = std::make_unique<Machine>(twin_kv_);
        EXPECT_TRUE(twin_->load().has_value());
    }

    Random random_;
    bool of_runs_;
    QueueDice dice_{random_};
    Rig rig_{Rig::Mode::kLive};
    sim::MemoryKv twin_kv_;
    std::unique_ptr<Machine> twin_;
    // Since the last comparison, and at that time.
    std::set<std::string> woken_;
    std::map<std::string, std::set<std::uint64_t>> ready_;
};

TEST(QueueModel, TheMachineAndItsRestartingTwinDoWhatPlainListsDo) {
    const char* text = std::getenv("CAUSEWAY_SEEDS");
    const std::uint64_t seeds = text == nullptr ? 12 : std::strtoull(text, nullptr, 10);
    std::map<std::string, int> met;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        QueueTrial trial(seed);
        for (int turn = 0; turn < 100; ++turn) {
            trial.turn();
            ASSERT_FALSE(HasFailure()) << "seed " << seed << ", turn " << turn;
        }
        for (const auto& [what, times] : trial.model.met) {
            met[what] += times;
        }
    }
    for (const char* what : {"expiry", "duplicate", "dead letter", "dead letter without room",
                             "run", "retry", "send with a receipt", "commit", "check-back",
                             "rewind", "redrive", "copy", "ahead of its run", "earlier receipt"}) {
        EXPECT_GE(met[what], 5) << what;
    }
}

}  // namespace
}  // namespace causeway::state
