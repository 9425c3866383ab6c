// The control group on a few nodes: creation, commands from anywhere, restarts, snapshots, and who
// belongs.
#include <gtest/gtest.h>

#include <algorithm>

#include "cluster/control/fields.h"
#include "test/cluster/control/field_writer.h"
#include "test/cluster/members/control_world.h"

namespace causeway::node::test {
namespace {

struct Created : World {
    Created() : World(3) {
        start_all();
        EXPECT_TRUE(until([this] { return agreed(); }));
    }
    // Asks a node; what came back.
    Answer ask(std::uint64_t at, const control::Command& command) {
        std::optional<Answer> answer;
        node(at).control->propose(command, [&](Answer given) { answer = std::move(given); });
        EXPECT_TRUE(until([&] { return answer.has_value(); }));
        return answer.value_or(Answer{});
    }
    control::AddNode fourth() {
        nodes.push_back(std::make_unique<TestNode>(*this, 4, false));
        return {{uuid_text(node(4).uuid), "n4", "host:4", {true, true}, ""}};
    }
    // The fourth node joins as causeway cluster join does it, and starts.
    void join() {
        EXPECT_TRUE(ask(1, fourth()).ok);
        const control::Machine& known = node(1).control->group().newest();
        node(4).image = ControlImage{false, known.model().applied, "", known.snapshot()};
        node(4).start();
    }
    std::vector<NodeId> voters() {
        const auto& found = leader()->control->group().replica()->raft().configuration().voters;
        return {found.begin(), found.end()};
    }
};

TEST(Control, ANewNodeFollowsNoSetByAStateFromBeforeItsJoin) {
    Created world;
    const control::Machine stale = world.node(1).control->group().newest();
    EXPECT_TRUE(world.ask(1, world.fourth()).ok);
    TestNode& joined = world.node(4);
    joined.image = ControlImage{false, stale.model().applied, "", stale.snapshot()};
    joined.start();
    joined.mind_level();
    EXPECT_FALSE(joined.control->admits_entries());
    EXPECT_TRUE(world.until([&] { return joined.control->admits_entries(); }));
}

TEST(Control, IsCreatedWhenAllFoundersHaveMet) {
    World world(3);
    world.node(1).start();
    world.node(2).start();
    world.run(5'000);
    EXPECT_EQ(world.leader(), nullptr);
    EXPECT_TRUE(world.node(1).control->model().cluster_id.empty());
    EXPECT_NE(world.node(1).control->founding().why_not_in_cluster().find("waits for n3 at host:3:"),
              std::string::npos);
    world.node(3).start();
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    const control::Model& model = world.node(3).control->model();
    EXPECT_EQ(model.cluster_id, "test");
    ASSERT_EQ(model.nodes.size(), 3U);
    for (std::uint64_t id = 1; id <= 3; ++id) {
        EXPECT_EQ(model.nodes.at(NodeId(id)).uuid, uuid_text(world.node(id).uuid));
    }
}

TEST(Control, ACommandIsTakenAnywhereAndAppliedOnce) {
    Created world;
    const auto command = world.fourth();
    for (std::uint64_t at = 1; at <= 3; ++at) {
        const Answer answer = world.ask(at, command);
        EXPECT_TRUE(answer.ok) << answer.message;
        EXPECT_EQ(answer.outcome.node, NodeId(4));
    }
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    const Answer refused = world.ask(2, control::RemoveNode{NodeId(99)});
    EXPECT_FALSE(refused.ok);
    EXPECT_TRUE(refused.known);
    EXPECT_EQ(refused.outcome.code, control::Code::kUnknownNode);
}

TEST(Control, WhereANodeIsIsWrittenDownByWhoHearsIt) {
    Created world;
    world.run(6'000);  // what the founders say themselves is known
    world.node(2).control->hear_address(NodeId(3), 2, "host:33");
    const auto known = [&](const std::string& address) {
        return world.until([&] {
            return world.agreed() &&
                   world.node(1).control->model().nodes.at(NodeId(3)).address == address;
        });
    };
    EXPECT_TRUE(known("host:33"));
    // An operator's word stands against what the node said when it started, until it starts again.
    EXPECT_TRUE(world.ask(1, control::UpdateNode{NodeId(3), "host:34"}).ok);
    world.node(2).control->hear_address(NodeId(3), 2, "host:33");
    world.run(12'000);
    EXPECT_TRUE(known("host:34"));
    // Nor is it news to a node that starts and hears it for the first time.
    world.node(2).stop();
    world.node(2).start();
    world.node(2).control->hear_address(NodeId(3), 2, "host:33");
    world.run(12'000);
    EXPECT_TRUE(known("host:34"));
    world.node(3).stop();
    world.node(3).start();  // the second time
    world.node(3).stop();
    world.node(3).start();
    EXPECT_TRUE(known("host:3"));
}

TEST(Control, AnAddressIsOnTheDiskAsSoonAsItIsKnown) {
    Created world;
    world.run(6'000);
    EXPECT_TRUE(world.ask(1, control::UpdateNode{NodeId(2), "host:22"}).ok);
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    world.step();  // the write
    for (auto& one : world.nodes) {
        one->stop();
    }
    world.node(3).start();
    world.run(1'000);
    EXPECT_EQ(world.node(3).control->model().nodes.at(NodeId(2)).address, "host:22");
}

TEST(Control, ANodeThatIsKilledKeepsTheDocumentsItKnew) {
    Created world;
    world.run(6'000);
    // The second change comes while the save of the first holds off another.
    EXPECT_TRUE(world.ask(1, control::PutDocument{"token", "revoked", 0, "{}"}).ok);
    world.run(100);
    EXPECT_TRUE(world.ask(1, control::PutDocument{"token", "kept", 0, "{}"}).ok);
    EXPECT_TRUE(world.ask(1, control::DeleteDocument{"token", "revoked"}).ok);
    world.run(1'100);
    for (auto& one : world.nodes) {
        one->stop();
    }
    world.node(3).start();
    const control::Documents& known = world.node(3).control->model().documents;
    EXPECT_TRUE(known.contains({"token", "kept"}));
    EXPECT_FALSE(known.contains({"token", "revoked"}));
}

TEST(Control, ANodeThatWasDownHasCaughtUpWhenItKnowsWhatItMissed) {
    Created world;
    world.join();  // one without a replica
    world.run(6'000);
    for (std::uint64_t at = 1; at <= 4; ++at) {
        const std::string name = std::to_string(at);
        world.node(at).stop();
        EXPECT_TRUE(world.ask(at % 3 + 1, control::PutDocument{"token", name, 0, "{}"}).ok);
        world.node(at).start();
        const MonoMs started = world.now();
        Control& control = *world.node(at).control;
        std::optional<bool> knew;
        control.waits().await_catch_up_with_leader([&] {
            knew = control.model().documents.contains({"token", name});
        });
        ASSERT_TRUE(world.until([&] { return knew.has_value(); }));
        EXPECT_EQ(knew, true) << at;
        EXPECT_LT(world.now() - started, 2'000U) << "no limit of time ran out";
    }
}

TEST(Control, WithoutAMajorityANodeStopsCatchingUpAfterFiveSeconds) {
    Created world;
    for (auto& one : world.nodes) {
        one->stop();
    }
    world.node(3).start();
    bool done = false;
    world.node(3).control->waits().await_catch_up_with_leader([&] { done = true; });
    world.run(4'900);
    EXPECT_FALSE(done);
    world.run(200);
    EXPECT_TRUE(done);
}

TEST(Control, ACopyThatComesDuringASaveIsSavedToo) {
    Created world;
    world.join();
    world.run(6'000);
    control::Machine newer = world.node(1).control->group().newest();
    for (int copy = 0; copy < 2; ++copy) {
        newer.advance(newer.model().applied.next());
        world.node(4).control->group().adopt(newer);
    }
    world.run(100);
    EXPECT_EQ(world.node(4).image->applied, newer.model().applied);
}

TEST(Control, ADocumentIsKnownEverywhereWhenItIsAnswered) {
    Created world;
    world.join();  // one without a replica
    world.run(6'000);
    const auto knowing = [&] {
        return std::count_if(world.nodes.begin(), world.nodes.end(), [](const auto& one) {
            return !one->control->model().documents.empty();
        });
    };
    for (std::uint64_t at = 1; at <= 4; ++at) {
        const MonoMs before = world.now();
        EXPECT_TRUE(world.ask(at, control::PutDocument{"product", "lamp", 0, "{}"}).ok);
        EXPECT_EQ(knowing(), 4);
        EXPECT_TRUE(world.ask(at, control::DeleteDocument{"product", "lamp"}).ok);
        EXPECT_EQ(knowing(), 0);
        EXPECT_LT(world.now() - before, 500U) << "no limit of time ran out";
    }
}

TEST(Control, ANodeThatFallsSilentHoldsUpADocumentForASecondAtMost) {
    Created world;
    world.run(1'000);
    const std::uint64_t leader = world.leader()->id.value();
    TestNode& silent = world.node(leader % 3 + 1);
    silent.control.reset();  // its links stay open
    silent.core.reset();
    for (const MonoMs limit : {1'200U, 200U}) {
        const MonoMs before = world.now();
        const control::PutDocument put{"product", std::to_string(limit), 0, "{}"};
        EXPECT_TRUE(world.ask(leader, put).ok);
        EXPECT_LT(world.now() - before, limit);
        world.run(1'000);
    }
}

TEST(Control, ANodeThatDoesNotAnswerIsNamed) {
    Created world;
    world.run(1'000);
    world.node(3).stop();
    world.run(2'000);
    std::optional<std::vector<NodeAnswer>> answers;
    const MonoMs before = world.now();
    world.node(1).control->ask_nodes(
        "what", [&](std::vector<NodeAnswer> given) { answers = std::move(given); });
    ASSERT_TRUE(world.until([&] { return answers.has_value(); }));
    EXPECT_LT(world.now() - before, 500U);  // who is not heard is not waited for
    ASSERT_EQ(answers->size(), 2U);
    EXPECT_EQ(answers->at(1).name, "n3");
    EXPECT_FALSE(answers->at(1).text);
    EXPECT_FALSE(answers->at(1).refuses);
}

// As a program that is older than the question does it.
TEST(Control, ANodeThatRefusesToAnswerIsToldFromOneThatIsSilent) {
    Created world;
    world.run(1'000);
    std::optional<std::vector<NodeAnswer>> answers;
    world.node(1).control->ask_nodes(
        "what", [&](std::vector<NodeAnswer> given) { answers = std::move(given); });
    ASSERT_TRUE(world.until([&] { return answers.has_value(); }));
    ASSERT_EQ(answers->size(), 2U);
    for (const NodeAnswer& answer : *answers) {
        EXPECT_TRUE(answer.refuses);
        EXPECT_FALSE(answer.text);
    }
}

// Nodes 4, 5 and so on are only gateways.
struct WithGateways : World {
    explicit WithGateways(std::uint64_t gateways) : World(3) {
        start_all();
        EXPECT_TRUE(until([this] { return agreed(); }));
        std::uint64_t added = 0;
        for (std::uint64_t id = 4; id < 4 + gateways; ++id) {
            TestNode& one = *nodes.emplace_back(std::make_unique<TestNode>(*this, id, false));
            one.roles.core = false;
            const std::string name = std::to_string(id);
            leader()->control->propose(
                control::AddNode{{uuid_text(one.uuid), "n" + name, "host:" + name, one.roles, ""}},
                [&added](const Answer& answer) { added += answer.ok ? 1 : 0; });
        }
        EXPECT_TRUE(until([&] { return added == gateways && agreed(); }));
        const control::Machine& known = leader()->control->group().newest();
        for (std::uint64_t id = 4; id < 4 + gateways; ++id) {
            node(id).image = ControlImage{false, known.model().applied, "", known.snapshot()};
            node(id).start();
        }
        run(1'000);
    }
    std::vector<std::uint64_t> seen_by(std::uint64_t id) {
        std::vector<std::uint64_t> seen;
        node(id).control->view([&seen](const ClusterView& view) {
            for (const auto& [other, report] : view.reports) {
                seen.push_back(other.value());
            }
        });
        EXPECT_TRUE(until([&] { return !seen.empty(); }));
        return seen;
    }
};
using Ids = std::vector<std::uint64_t>;

TEST(Control, GatewaysReachEachOtherThroughACoreNode) {
    WithGateways world(3);
    EXPECT_FALSE(world.linked(world.node(4), world.node(5)));
    EXPECT_EQ(world.seen_by(4), (Ids{1, 2, 3, 4, 5, 6}));
    EXPECT_EQ(world.node(4).calls_made["relay"], 2);

    world.node(6).stop();
    std::vector<NodeAnswer> answers;
    const MonoMs before = world.now();
    world.node(4).control->ask_nodes(
        "what", [&](std::vector<NodeAnswer> given) { answers = std::move(given); });
    ASSERT_TRUE(world.until([&] { return !answers.empty(); }));
    EXPECT_LT(world.now() - before, 500U);
    EXPECT_TRUE(answers.at(3).refuses) << "n5 was reached, and knows no such method here";
    EXPECT_FALSE(answers.at(4).refuses) << "n6 is silent";

    world.node(1).stop();
    world.node(2).stop();
    world.run(3'000);
    ASSERT_EQ(world.leader(), nullptr);
    EXPECT_EQ(world.seen_by(4), (Ids{3, 4, 5}));
    world.node(3).stop();
    EXPECT_EQ(world.seen_by(4), (Ids{4}));
}

TEST(Control, AMalformedCallIsNotRelayed) {
    WithGateways world(2);
    control::FieldWriter nested;
    nested.number(1, 5);
    nested.text(2, kRelayMethod);
    for (const std::string& body : {std::string(), std::string("\xff"), nested.take()}) {
        std::string said;
        world.node(4).control->calls().call(NodeId(1), std::string(kRelayMethod), body, 1'000,
                                            [&](bool, std::string_view why) { said = why; });
        world.run(100);
        EXPECT_EQ(said, "a malformed call to relay");
    }
}

TEST(Control, WithoutALeaderOnePeerIsAskedEachSecond) {
    WithGateways world(8);
    world.node(1).stop();
    world.node(2).stop();
    world.run(3'000);
    world.node(3).calls_made.clear();
    world.run(10'000);
    EXPECT_GE(world.node(3).calls_made["report"], 6);
    EXPECT_LE(world.node(3).calls_made["report"], 10);
}

TEST(Control, WithoutAMajorityTheOutcomeIsNotKnown) {
    Created world;
    world.node(2).stop();
    world.node(3).stop();
    const Answer answer = world.ask(1, control::UpdateNode{NodeId(1), "host:9"});
    EXPECT_FALSE(answer.ok);
    EXPECT_FALSE(answer.known);
}

TEST(Control, ALeaderThatDiesLeavesEverything) {
    Created world;
    EXPECT_TRUE(world.ask(1, control::DrainNode{NodeId(2), true}).ok);
    TestNode& old = *world.leader();
    old.stop();
    EXPECT_TRUE(world.until([&] { return world.leader() != nullptr; }));
    EXPECT_TRUE(world.leader()->control->model().nodes.at(NodeId(2)).draining);
    const std::uint64_t other = old.id.value() % 3 + 1;
    EXPECT_TRUE(world.ask(other, control::DrainNode{NodeId(2), false}).ok);
    old.start();
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    EXPECT_FALSE(old.control->model().nodes.at(NodeId(2)).draining);
}

TEST(Control, AllOfThemRestart) {
    Created world;
    EXPECT_TRUE(world.ask(3, control::DrainNode{NodeId(2), true}).ok);
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    for (auto& one : world.nodes) {
        one->stop();
    }
    world.start_all();
    EXPECT_TRUE(world.until([&] { return world.agreed() && world.leader() != nullptr; }));
    EXPECT_TRUE(world.node(1).control->model().nodes.at(NodeId(2)).draining);
}

// There is nobody to catch up, and a few old entries would keep all of the log behind them.
TEST(Control, ANodeAloneKeepsNoLogBehindWhatIsSaved) {
    World world(1);
    world.start_all();
    EXPECT_TRUE(world.until(
        [&] {
            const TestNode* leader = world.leader();
            return leader != nullptr && leader->log->compacted().value() != 0 &&
                   leader->log->compacted() == leader->control->group().replica()->applied();
        },
        100'000));
}

TEST(Control, WhoWasAwayForLongGetsASnapshot) {
    Created world;
    world.node(3).stop();
    EXPECT_TRUE(world.until([&] { return world.leader() != nullptr; }));
    // Far beyond what is kept of the log.
    for (int i = 0; i < 2'600; ++i) {
        const std::string address = "host:" + std::to_string(i);
        ASSERT_TRUE(
            world.ask(world.leader()->id.value(), control::UpdateNode{NodeId(3), address}).ok);
    }
    EXPECT_GT(world.leader()->log->compacted().value(), 1'000U);
    EXPECT_EQ(world.node(3).installed, 0U);
    world.node(3).start();
    // A ping tells it of the newest state sooner; its replica has its own from the snapshot on.
    const auto is_level = [&] {
        const TestNode* leader = world.leader();
        return leader != nullptr && world.agreed() &&
               world.node(3).control->group().replica()->applied() ==
                   leader->control->group().replica()->applied();
    };
    EXPECT_TRUE(world.until(is_level));
    EXPECT_EQ(world.node(3).installed, 1U);
    EXPECT_TRUE(world.node(3).image->replica);
    // And it stands on its own feet afterwards.
    world.node(3).stop();
    world.node(3).start();
    EXPECT_TRUE(world.until(is_level));
    EXPECT_EQ(world.node(3).installed, 1U);
}

TEST(Control, ANodeWithoutAReplicaLearnsByPings) {
    Created world;
    world.join();
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    EXPECT_EQ(world.node(4).control->model().nodes.size(), 4U);
    EXPECT_TRUE(world.ask(4, control::UpdateNode{NodeId(4), "host:4"}).ok);
    ASSERT_TRUE(world.node(4).image.has_value());
    EXPECT_FALSE(world.node(4).image->replica);
}

TEST(Control, TheGroupMovesFromADrainedNodeToANewOne) {
    Created world;
    world.join();
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    EXPECT_TRUE(world.ask(2, control::DrainNode{NodeId(1), true}).ok);
    const std::vector<NodeId> wanted{NodeId(2), NodeId(3), NodeId(4)};
    // At no moment fewer than three vote.
    EXPECT_TRUE(world.until([&] {
        if (world.leader() == nullptr) {
            return false;
        }
        EXPECT_GE(world.voters().size(), 3U);
        return world.voters() == wanted;
    }));
    EXPECT_TRUE(world.until([&] { return world.ask(3, control::RemoveNode{NodeId(1)}).ok; }));
    world.node(1).stop();
    // The new one counts: without another the two that are left agree.
    world.node(2).stop();
    EXPECT_TRUE(world.until([&] { return world.leader() != nullptr; }));
    EXPECT_TRUE(world.ask(4, control::UpdateNode{NodeId(4), "host:44"}).ok);
}

TEST(Control, AFounderIsNotRemovedBeforeItsReplicasAreRecorded) {
    World world(3);
    world.start_all();
    ASSERT_TRUE(world.until([&] {
        return world.leader() != nullptr && !world.leader()->control->model().nodes.empty();
    }));
    std::optional<Answer> answer;
    world.leader()->control->propose(control::RemoveNode{NodeId(3)},
                                     [&](Answer given) { answer = std::move(given); });
    ASSERT_TRUE(world.until([&] { return answer.has_value(); }));
    EXPECT_EQ(answer->outcome.code, control::Code::kStillMember);
}

TEST(Control, ANodeThatJoinedDoesNotTrustItsClockAlone) {
    Created world;
    world.join();
    world.node(4).stop();
    ASSERT_TRUE(world.until([&] { return world.agreed(); }));
    world.node(4).start();
    EXPECT_EQ(world.node(4).lane->view().agreed_wall_clock.date_at_boot_ms, 0U);
    EXPECT_TRUE(world.until([&] { return world.node(4).lane->view().agreed_wall_clock.date_at_boot_ms != 0; }));
}

TEST(Control, AWipedDiskIsNotTheOldNode) {
    Created world;
    world.node(3).stop();
    world.node(3).wipe();
    world.node(3).start();
    world.run(5'000);
    EXPECT_TRUE(world.node(3).control->model().cluster_id.empty()) << "nobody speaks to it";
    EXPECT_FALSE(world.node(1).control->belongs(NodeId(3), world.node(3).uuid));
    EXPECT_TRUE(world.ask(1, control::UpdateNode{NodeId(1), "host:1"}).ok);
    // Two wiped nodes are a majority of the configuration, and still create and lead nothing.
    world.node(2).stop();
    world.node(2).wipe();
    world.node(2).start();
    world.run(10'000);
    EXPECT_TRUE(world.node(2).control->model().cluster_id.empty());
    EXPECT_TRUE(world.node(3).control->model().cluster_id.empty());
}

TEST(Control, EmptyFoundersFoundNothingBesideAMemberThatTheyHear) {
    Created world;
    for (const std::uint64_t id : {2U, 3U}) {
        world.node(id).stop();
        world.node(id).wipe();
        world.node(id).start();
    }
    // The member refuses their links, but they accept its own.
    const TestNode& member = world.node(1);
    for (int i = 0; i < 100; ++i) {
        world.node(2).core->on_peer_up(member.id, member.uuid, member.boot);
        world.node(3).core->on_peer_up(member.id, member.uuid, member.boot);
        world.run(100);
    }
    for (const std::uint64_t id : {2U, 3U}) {
        EXPECT_TRUE(world.node(id).control->model().cluster_id.empty());
        EXPECT_EQ(world.node(id).control->group().replica()->term(), Term(0));
    }
    Founding& founding = world.node(2).control->founding();
    founding.on_cluster_exists(member.id);
    EXPECT_TRUE(founding.problem_line_due_for_log().value_or("").starts_with(
        "this directory is empty, but the cluster exists: mount the volume, or repair"));
    EXPECT_EQ(founding.problem_line_due_for_log(), std::nullopt) << "not again within a minute";
    EXPECT_EQ(world.ask(2, control::RemoveNode{NodeId(2)}).message, founding.why_not_in_cluster());

    // An operator who empties the last one too means to begin anew.
    world.node(1).stop();
    world.node(1).wipe();
    world.node(1).start();
    EXPECT_TRUE(world.until([&] { return world.agreed(); }));
    EXPECT_EQ(founding.why_not_in_cluster(), "");
}

TEST(Control, LeadershipIsHandedOver) {
    Created world;
    const NodeId to(world.leader()->id.value() % 3 + 1);
    for (std::uint64_t at = 1; at <= 3; ++at) {
        std::optional<Answer> answer;
        world.node(at).control->transfer(control::kControlGroup, to,
                                         [&](Answer given) { answer = std::move(given); });
        EXPECT_TRUE(world.until([&] { return answer.has_value(); }));
        EXPECT_TRUE(answer->ok) << answer->message;
        EXPECT_TRUE(world.until([&] {
            return world.leader() != nullptr && world.leader()->id == to && world.agreed();
        }));
        world.run(1'000);
    }
}

TEST(Control, TheViewNamesWhoAnswers) {
    Created world;
    world.node(2).stop();
    EXPECT_TRUE(world.until([&] { return world.leader() != nullptr; }));
    std::optional<ClusterView> view;
    world.node(1).control->view([&](ClusterView seen) { view = std::move(seen); });
    EXPECT_TRUE(world.until([&] { return view.has_value(); }, 1'500));
    EXPECT_EQ(view->model.nodes.size(), 3U);
    EXPECT_TRUE(view->reports.contains(NodeId(1)));
    EXPECT_FALSE(view->reports.contains(NodeId(2)));
    EXPECT_TRUE(view->reports.contains(NodeId(3)));
    EXPECT_NE(leading(view->reports, control::kControlGroup), nullptr);
}

}  // namespace
}  // namespace causeway::node::test
