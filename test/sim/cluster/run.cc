#include "test/sim/cluster/run.h"

#include <algorithm>
#include <memory>
#include <sstream>
#include <utility>

#include <absl/strings/str_join.h>

#include "core/state/table/tables.h"
#include "test/core/state/audit.h"
#include "core/raft/quorum.h"
#include "test/sim/cluster/app.h"
#include "test/sim/cluster/campuses.h"
#include "test/sim/cluster/clock_steps.h"
#include "test/sim/cluster/floods.h"
#include "test/sim/cluster/hashed_kv.h"
#include "test/sim/cluster/mistakes.h"
#include "test/sim/cluster/one_broker.h"
#include "test/sim/cluster/ordered_sender.h"
#include "test/sim/cluster/outboxes.h"
#include "test/sim/cluster/population.h"
#include "test/sim/cluster/queue_apps.h"
#include "test/sim/cluster/queue_rule.h"
#include "test/sim/cluster/rule_state.h"
#include "test/sim/cluster/settings.h"
#include "test/sim/cluster/settled.h"
#include "test/sim/cluster/shadow_apps.h"
#include "test/sim/cluster/slow_disks.h"
#include "test/sim/cluster/split_faults.h"
#include "test/sim/cluster/spread_outputs.h"
#include "test/sim/cluster/spread_rounds.h"
#include "test/sim/cluster/stream_apps.h"
#include "test/sim/cluster/upgrade.h"
#include "test/sim/history/delivery_check.h"
#include "test/sim/history/queue_check.h"
#include "test/sim/history/register_check.h"

namespace causeway::sim {
namespace {

constexpr TimeUs kLeaderWithin = 2 * kSecond;  // INV-liveness
constexpr TimeUs kQuietWithin = 60 * kSecond;
constexpr TimeUs kLinksWithin = 5 * kSecond;
constexpr TimeUs kSettledWithin = 60 * kSecond;

class ClusterRun final : public Fleet {
public:
    explicit ClusterRun(const RunOptions& options);
    RunResult run();

    Gateway pick_gateway() override;
    void will_delivered(std::uint64_t id) override;
    // Whether every set applies entries at this level or above.
    bool has_level(std::uint32_t level);
    [[nodiscard]] std::uint64_t generation() const override {
        return campuses_ ? campuses_->generation() : 1;
    }
    bool rests() override {
        return options_.splits && !finishing && !split_faults_.is_near_a_moment() &&
               world_.random.chance(7, 8);
    }
    [[nodiscard]] std::vector<GroupId> sets() const override { return serving().around.sets(); }

private:
    [[nodiscard]] bool light() const {
        return options_.workload != Workload::kFull && options_.workload != Workload::kRules;
    }
    [[nodiscard]] bool has_mistakes() const {
        return options_.workload == Workload::kRules && !campuses_;
    }
    [[nodiscard]] bool has_spread_outputs() const {
        return options_.spread && !options_.campus &&
               (options_.workload == Workload::kFull || options_.workload == Workload::kLight ||
                options_.workload == Workload::kBroker);
    }
    [[nodiscard]] const SimCluster& serving() const {
        return campuses_ ? campuses_->serving() : founded_;
    }
    // Effect: the world runs until nothing is `missing` any more, and fails if that takes longer.
    void expect(const char* invariant, TimeUs within, absl::FunctionRef<std::string()> missing);
    [[nodiscard]] Faults::Nodes voters(GroupId group);
    [[nodiscard]] GroupId set_of(std::string_view key) const {
        return at_->truth().slots.set_of(key);
    }
    void finish_upgrade();
    void begin();
    void begin_spreading();
    void expect_spread();
    void expect_spread_rounds();
    void check_spread();
    void expect_campuses();
    void expect_five_nodes();
    void expect_cover();
    void check_covers();
    void judge();
    void audit_tables();
    void expect_grown();
    void expect_settled();
    void send_workers_away();
    void expect_backlog_taken();
    void make_devices();
    void heal();
    bool needs_replica_that_made_room(GroupId set);
    void expect_leaders();
    void expect_returns();
    void expect_one_broker();
    void expect_floods();
    void expect_drained();
    void expect_streams();
    void expect_shadows();
    void expect_quiet();
    [[nodiscard]] bool queues_empty();
    [[nodiscard]] bool nothing_owed() { return nothing_held() && converged(); }
    // No set's first voter has a message in an inbox or on a way.
    [[nodiscard]] bool nothing_held();
    [[nodiscard]] bool all_detached();
    void expect_equal();
    void check_history();
    void check_queue_history();
    void check_rules();
    void check_shadow_history();
    void check_retained();
    void collect(RunTotals& totals);
    [[nodiscard]] bool converged();

    RunOptions options_;
    World world_;
    NodeSettings settings_;
    QueueRule queue_rule_;
    RulesWithMemory with_memory_{queue_rule_};
    Mistakes mistakes_{world_, with_memory_};
    OverflowRule overflow_rule_;
    WillRule will_rule_;
    SpreadOutputs spread_outputs_{world_, *this, queue_rule_};
    Router& rules_ = options_.workload == Workload::kFloods  ? static_cast<Router&>(will_rule_)
                     : options_.workload == Workload::kRules ? static_cast<Router&>(mistakes_)
                     : options_.workload == Workload::kShadows
                         ? static_cast<Router&>(overflow_rule_)
                     : has_spread_outputs() ? static_cast<Router&>(spread_outputs_)
                                            : queue_rule_;
    std::unique_ptr<Campuses> campuses_ =  // null: there is one cluster
        options_.campus ? std::make_unique<Campuses>(world_, *this, options_.workload) : nullptr;
    SimCluster founded_{world_, settings_, rules_, campuses_ ? &campuses_->end(0) : nullptr};
    std::unique_ptr<SimCluster> second_;
    SimCluster* at_ = &founded_;               // that is waited for, and judged
    std::unique_ptr<RollingUpgrade> upgrade_;  // null: one program all the time
    std::vector<std::unique_ptr<SimDevice>> devices_;
    SimDevice* last_worker_ = nullptr;  // It alone takes the backlog in a run with sleepers.
    TimeUs workers_left_at_ = 0;
    SplitFaults split_faults_{founded_.around, founded_.faults, founded_.people, devices_};
    CoverFaults cover_faults_{founded_.around, founded_.faults, founded_.nodes};
    std::unique_ptr<OrderedSender> sender_;  // null: the run has no covers
    QueueCheck queue_{world_, history};
    std::vector<std::unique_ptr<SimApp>> apps_;
    std::unique_ptr<QueueApps> queue_apps_;  // null: another workload
    std::unique_ptr<StreamApps> stream_apps_;
    std::unique_ptr<ShadowApps> shadow_apps_;
    OneBroker one_broker_{world_, *this};
    Floods floods_{founded_, *this, settings_};
    DeviceTotals device_totals_;
    RunTotals totals_;
    std::unique_ptr<Spreads> spreads_;   // null: no prefix is spread
    std::vector<std::string> prefixes_;  // that the operator has not been given yet
    std::unique_ptr<SpreadRounds> spread_rounds_;
};

ClusterRun::ClusterRun(const RunOptions& options)
    : options_(options), world_(options.seed), settings_(draw_settings(world_.random, options)) {
    world_.trace_lines = options.trace_lines;
    payloads = settings_.bounds.payloads;
    if (settings_.first_level < kLevel) {
        world_.note("the nodes begin with programs of level " +
                    std::to_string(settings_.first_level));
        upgrade_ = std::make_unique<RollingUpgrade>(world_, at_->nodes, at_->faults.totals,
                                                    settings_.first_level);
    }
    if (campuses_) {
        second_ = std::make_unique<SimCluster>(world_, settings_, rules_, &campuses_->end(1));
        campuses_->join(founded_, *second_);
    }
    make_devices();
}

void ClusterRun::make_devices() {
    std::vector<DeviceOptions> drawn = draw_devices(world_.random, options_.workload);
    const bool as_fleet = world_.random.chance(1, 2);
    if ((options_.splits || options_.spread || as_fleet) && options_.workload == Workload::kFull &&
        !upgrade_) {
        draw_crew(world_.random, drawn);
    }
    if (as_fleet) {
        vary_as_fleet(world_.random, drawn);
    }
    if (options_.splits) {
        vary_for_splits(world_.random, drawn);
    }
    if (options_.covers) {
        vary_for_covers(world_.random, drawn);
        sender_ = std::make_unique<OrderedSender>(world_, *this);
        history.has_covers = true;
    }
    if (options_.spread) {
        prefixes_ = vary_for_spreading(world_.random, drawn);
    }
    if (options_.sleepers) {
        add_sleepers(world_.random, SlotMap::even(GroupId(1), settings_.sets), drawn);
    }
    // These dice are separate, so that the other runs draw what they would without downlinks.
    if (Random dice(~options_.seed); options_.workload == Workload::kFull && dice.chance(1, 3)) {
        add_downlinks(dice,
                      options_.spread ? prefixes_.front() : "e/q" + std::to_string(dice.below(100)),
                      drawn);
    }
    for (DeviceOptions& options : drawn) {
        devices_.push_back(std::make_unique<SimDevice>(world_, *this, at_->checker, device_totals_,
                                                       std::move(options)));
    }
    for (std::uint64_t apps =
             light() || (campuses_ && campuses_->forces()) ? 0 : 1 + world_.random.below(2);
         apps > 0; --apps) {
        apps_.push_back(std::make_unique<SimApp>(world_, *this, queue_));
    }
    if (options_.workload == Workload::kQueues) {
        queue_apps_ = std::make_unique<QueueApps>(world_, *this);
    }
    if (options_.workload == Workload::kStreams) {
        stream_apps_ = std::make_unique<StreamApps>(
            world_, *this, at_->checker,
            settings_.streams_bytes_max != StateLimits{}.streams_bytes_max);
        settings_.stream_rules = [this] { return stream_apps_->make_router(); };
    }
    if (options_.workload == Workload::kShadows) {
        shadow_apps_ = std::make_unique<ShadowApps>(
            world_, *this, [this](std::string_view key) -> const state::Machine& {
                return voters(set_of(key)).front()->machine(set_of(key));
            });
    }
    // The queue is owed what the rule sends there.
    Event event;
    event.kind = EventKind::kSubscribed;
    event.qos = 1;
    event.persistent = true;
    event.who = history.names.intern(kQueue);
    event.topic = history.names.intern(kQueueFilter);
    history.events.push_back(event);
}

Fleet::Gateway ClusterRun::pick_gateway() {
    std::vector<SimNode*> living;
    for (const auto& node : (campuses_ ? campuses_->pick() : founded_).nodes) {
        if (node->alive()) {
            living.push_back(node);
        }
    }
    if (living.empty()) {
        return {};
    }
    SimNode* node = living[world_.random.below(living.size())];
    return {node->gateway(), node};
}

bool ClusterRun::has_level(std::uint32_t level) {
    return !upgrade_ || std::ranges::all_of(sets(), [&](GroupId set) {
        return std::ranges::any_of(serving().nodes, [&](SimNode* node) {
            return node->replica_of(set) != nullptr && node->machine(set).limits().level >= level;
        });
    });
}

// --- phase 2 -----------------------------------------------------------------------------------

void ClusterRun::expect(const char* invariant, TimeUs within,
                        absl::FunctionRef<std::string()> missing) {
    const TimeUs until = world_.now() + within;
    while (world_.failure.empty() && !missing().empty()) {
        if (world_.now() >= until) {
            std::string replicas = describe_replicas(founded_.around, founded_.nodes);
            if (second_) {
                replicas += "\nin campus 1:" + describe_replicas(second_->around, second_->nodes);
            }
            world_.fail(invariant + (": " + missing()) + replicas);
        }
        world_.run_until(world_.now() + 20 * kMs);
    }
}

Faults::Nodes ClusterRun::voters(GroupId group) {
    Faults::Nodes voters = at_->nodes;
    std::erase_if(
        voters, [&](SimNode* node) { return !at_->checker.members(group).has_voter(node->id()); });
    return voters;
}

void ClusterRun::heal() {
    totals_.control = at_->control_check.totals;
    at_->split_check.totals.runs_completed_amid_faults =
        at_->split_check.totals.completed != 0 ? 1 : 0;
    at_->people.finish();
    if (spreads_) {
        spreads_->hurry();
    }
    if (upgrade_) {
        upgrade_->stop();
    }
    at_->faults.heal();
    // The deadlines are the product's. Where its windows are a thousandth of their size, catching
    // up takes a thousand times as many round trips, so each must be short.
    if (settings_.bounds.narrow) {
        settings_.sync_max = settings_.apply_max = settings_.apply_stall_max = 200;
        at_->network.shorten(100);
    }
    if (!at_->people.can_outvote_a_clock()) {
        at_->faults.put_clocks_right();
    }
    expect("INV-members-meet", kLinksWithin, [this] {
        const std::string link = missing_link(at_->around, at_->nodes);
        return link.empty() && at_->people.waits_for_a_join() ? "a node is not let in" : link;
    });
}

// That happens if a voter is given up after another has erased its table for a snapshot.
bool ClusterRun::needs_replica_that_made_room(GroupId set) {
    const SmallDisks& disks = *settings_.small_disks;
    const auto& voters = at_->checker.members(set).voters;
    const auto able = std::ranges::count_if(voters, [&](NodeId voter) {
        return !disks.given_up.contains(voter) && !at_->control_check.has_made_room(voter, set);
    });
    return !raft::is_majority(static_cast<std::size_t>(able), voters.size()) &&
           std::ranges::any_of(voters, [&](NodeId voter) { return disks.given_up.contains(voter); });
}

// The control group and the sets have the same time, in which a cluster may have to be founded too.
void ClusterRun::expect_leaders() {
    const TimeUs until = world_.now() + kLeaderWithin;
    std::vector<GroupId> groups = sets();
    groups.insert(groups.begin(), control::kControlGroup);
    for (const GroupId set : groups) {
        const auto lacks_leader = [this, set] {
            return at_->faults.leader(set) != nullptr
                       ? ""
                       : "set " + std::to_string(set.value()) + " has no leader in time";
        };
        expect("INV-liveness", until - std::min(until, world_.now()), [&] {
            const bool was_full = settings_.small_disks && (settings_.small_disks->any_was_enlarged() ||
                                                            needs_replica_that_made_room(set));
            return was_full ? "" : lacks_leader();
        });
        // A majority that includes a full disk waits for an operator, and then for a snapshot.
        expect("INV-liveness", 2 * kLeaderWithin, lacks_leader);
    }
}

// The judges that follow read the state of any voter, so none may make room from here on.
void ClusterRun::expect_returns() {
    if (settings_.small_disks) {
        expect("INV-returns", kSettledWithin, [this] {
            finish_upgrade();
            return not_returned(at_->around, at_->nodes);
        });
        settings_.small_disks->enlarge_all();
    }
}

void ClusterRun::finish_upgrade() {
    if (upgrade_ && settings_.finish_upgrade_ms == 0 && at_->truth().level_required < kLevel) {
        upgrade_->finish();
    }
}

// Devices and apps go on for a while, so that the last split has work to divide too.
void ClusterRun::expect_grown() {
    if (at_->split_check.totals.divided == 0) {
        at_->people.grow_by_one();
    }
    const TimeUs until = world_.now() + 6 * kSecond;
    while (world_.failure.empty() && at_->people.grows() && world_.now() < until) {
        finish_upgrade();
        world_.run_until(world_.now() + 100 * kMs);
    }
    split_faults_.stop();
}

// Devices and apps go on for a while, so that the last switch has publishes to move too.
void ClusterRun::expect_spread() {
    const TimeUs until = world_.now() + 8 * kSecond;
    while (world_.failure.empty() && !spreads_->unfinished(*at_).empty() && world_.now() < until) {
        finish_upgrade();
        world_.run_until(world_.now() + 100 * kMs);
    }
    world_.run_until(world_.now() + kSecond);
}

void ClusterRun::expect_settled() {
    finishing = true;
    expect("INV-settles", kSettledWithin, [this] {
        finish_upgrade();
        const std::string spreading = spreads_ ? spreads_->unfinished(*at_) : "";
        const std::string job = spreading.empty() ? at_->people.unfinished() : spreading;
        return job.empty() ? unsettled(at_->around, at_->nodes) : job;
    });
}

// The last worker either stays, or returns when all is settled. Jobs go on for a moment.
void ClusterRun::send_workers_away() {
    std::vector<SimDevice*> workers;
    for (const auto& device : devices_) {
        if (device->options().of_crew) {
            workers.push_back(device.get());
            device->stay_away();
        }
    }
    workers_left_at_ = world_.now();
    last_worker_ = world_.any_of(workers);
    if (world_.random.chance(1, 2)) {
        last_worker_->come_back();
    }
    world_.run_until(world_.now() + kSecond);
}

// Nothing new is published, so no later message can make up for a hand-out that was missed.
void ClusterRun::expect_backlog_taken() {
    std::size_t in_flight_max = 0;
    std::size_t qos2_kept_max = 0;
    for (const auto& device : devices_) {
        const DeviceOptions& worker = device->options();
        if (worker.of_crew) {
            in_flight_max += worker.receive_maximum;
            const bool may_keep = device.get() != last_worker_ && worker.filters.front().qos == 2;
            qos2_kept_max += may_keep ? worker.receive_maximum : 0;
        }
    }
    last_worker_->come_back();
    expect("INV-present-first", kQuietWithin, [&] { return crew.judge(history, qos2_kept_max); });
    // The order holds within one set, and not for a backlog of the older level.
    if (sets().size() == 1 && !upgrade_ &&
        crew.longest_overtaken_run(history, workers_left_at_) > in_flight_max) {
        world_.fail("shared order: more messages in a row were overtaken than can have been in flight");
    }
    std::ranges::for_each(devices_, &SimDevice::come_back);
}

// Streams that a gateway gave up amid the faults are declared dead first.
void ClusterRun::expect_one_broker() {
    constexpr std::uint32_t kRounds = 24;
    settings_.narrow = {};  // A full way may refuse, and these rounds are about what is accepted.
    world_.run_until(world_.now() + 2 * kSecond);
    if (options_.splits) {  // The rounds are judged across a split, which may close no client.
        at_->people.grow_by_one();
        expect("INV-settles", kSettledWithin, [this] {
            const GroupId child = at_->truth().growth.split.child;
            return (child && at_->split_check.is_staffed(child)) || !at_->people.grows()
                       ? ""
                       : "the child does not get its voters";
        });
    }
    for (std::string& prefix : std::exchange(prefixes_, {})) {
        spreads_->list(std::move(prefix), world_.random.below(500 * kMs));
    }
    const auto burst_at = static_cast<std::uint32_t>(options_.splits ? world_.random.below(40) : 0);
    options_.splits ? one_broker_.judge(kRounds / 2, burst_at < 6 ? burst_at : 0)
                    : one_broker_.judge(kRounds, kRounds);
    expect("INV-liveness", 10 * kQuietWithin,
           [this] { return one_broker_.done() ? "" : "the rounds do not end"; });
    totals_.broker_rounds = one_broker_.rounds_passed();
    if (options_.splits || spreads_) {
        expect_settled();
    }
}

void ClusterRun::expect_spread_rounds() {
    spread_rounds_ = std::make_unique<SpreadRounds>(*at_, *this);
    spread_rounds_->judge(7);
    spread_rounds_->start();
    expect("INV-liveness", 10 * kQuietWithin,
           [this] { return spread_rounds_->done() ? "" : "the rounds do not end"; });
    totals_.spreads.rounds = spread_rounds_->rounds_passed();
}

void ClusterRun::expect_floods() {
    expect_quiet();
    world_.run_until(world_.now() + 2 * kSecond);
    floods_.judge(8);
    floods_.start();
    expect("INV-liveness", 10 * kQuietWithin,
           [this] { return floods_.done() ? "" : "the rounds do not end"; });
}

void ClusterRun::expect_drained() {
    // The level may have risen only now, with messages and leases from before.
    world_.run_until(world_.now() + (upgrade_ ? 4 * kSecond : 0));
    queue_apps_->finish();
    expect("INV-liveness", kQuietWithin, [this] {
        return queue_apps_->idle() && queues_empty() && nothing_owed()
                   ? ""
                   : "the apps cannot empty the queues";
    });
}

void ClusterRun::expect_streams() {
    // The level may have risen only now.
    world_.run_until(world_.now() + (upgrade_ ? 2 * kSecond : 0));
    // Producers and 3.1.1 devices repeat what a full set refuses until there is room.
    settings_.streams_bytes_max = StateLimits{}.streams_bytes_max;
    std::ranges::for_each(founded_.nodes, &SimNode::reload_stream_limit);
    if (second_) {
        std::ranges::for_each(second_->nodes, &SimNode::reload_stream_limit);
    }
    stream_apps_->finish();
    expect("INV-liveness", kQuietWithin, [this] { return stream_apps_->unfinished(); });
    stream_apps_->stop_consumers();
    world_.run_until(world_.now() + kSecond);  // for requests that are still on their way
    expect_quiet();
    stream_apps_->read_all();
    expect("INV-liveness", kQuietWithin,
           [this] { return stream_apps_->has_read_all() ? "" : "a partition cannot be read"; });
    if (world_.failure.empty()) {
        streaming::Totals counted;
        for (const GroupId set : sets()) {
            counted += voters(set).front()->machine(set).statistics().streams;
        }
        stream_apps_->judge(counted);
    }
}

// A job that has passed a device over would wait for ever, which is told by its own name.
void ClusterRun::expect_shadows() {
    const TimeUs until = world_.now() + kQuietWithin;
    while (world_.failure.empty() && world_.now() < until && !shadow_apps_->unfinished().empty()) {
        world_.run_until(world_.now() + 250 * kMs);
    }
    world_.run_until(world_.now() + kSecond);  // for requests that are still on their way
    expect("job passed", 10 * kSecond, [this] { return shadow_apps_->passed_over(); });
    expect("INV-liveness", 10 * kSecond, [this] { return shadow_apps_->unfinished(); });
}

void ClusterRun::expect_quiet() {
    // With campuses the devices have filled the queue for much longer.
    const TimeUs until = world_.now() + (campuses_ ? 3 : 1) * kQuietWithin;
    std::size_t calm = 0;
    std::size_t seen = history.events.size();
    // Quiet for 18 s, so that silent gateways are declared dead, connections whose device went
    // without a word end by their keep-alive, and wills come. A light run has no wills, and waits
    // for its inboxes instead. A run that splits or has campuses waits for those too, and until
    // just the devices that are online are attached.
    constexpr TimeUs kStep = 250 * kMs;
    const bool by_sessions = options_.splits || options_.campus || options_.covers;
    const std::size_t calm_steps = light() ? 1 : by_sessions ? 6 : 72;
    while (world_.failure.empty() && calm < calm_steps && world_.now() < until) {
        world_.run_until(world_.now() + kStep);
        const bool quiet = std::all_of(devices_.begin(), devices_.end(),
                                       [](const auto& device) { return device->quiet(); });
        // Consumers go on polling their queue, so the replicas agree only now and then.
        const bool handed_back = !options_.covers || (calm == 0 ? nothing_owed() : nothing_held());
        calm = quiet && queues_empty() && !control::is_growing(at_->truth()) &&
                       (light() ? nothing_owed() : !by_sessions || all_detached()) && handed_back &&
                       seen == history.events.size()
                   ? calm + 1
                   : 0;
        seen = history.events.size();
    }
    if (calm < calm_steps) {
        std::string who;
        for (const auto& device : devices_) {
            who += device->quiet() ? "" : "; " + device->describe();
        }
        who += queues_empty() ? "" : "; a queue is not empty";
        world_.fail("INV-liveness: something never came to an end" + who +
                    describe_replicas(at_->around, at_->nodes));
    }
}

bool ClusterRun::converged() {
    for (const GroupId set : at_->around.groups()) {
        const Faults::Nodes holders = voters(set);
        if (holders.empty()) {
            return false;  // a child that is not founded yet
        }
        const raft::Status first = holders.front()->replica_of(set)->status();
        for (SimNode* node : holders) {
            const raft::Status status = node->replica_of(set)->status();
            if (status.applied != first.applied || status.commit != first.commit ||
                status.last != first.commit || status.applied != status.commit) {
                return false;
            }
        }
    }
    return true;
}

void ClusterRun::expect_equal() {
    expect("INV-liveness", 10 * kSecond, [this]() -> std::string {
        if (!converged()) {
            return "the replicas do not reach the same entry";
        }
        // A delayed will may come due meanwhile, so this is waited for too.
        for (const GroupId set : sets()) {
            if (voters(set).front()->machine(set).statistics().inbox_messages != 0) {
                return "set " + std::to_string(set.value()) + " still holds messages in inboxes";
            }
        }
        return "";
    });
    for (const GroupId set : sets()) {
        for (SimNode* node : voters(set)) {
            node->machine(set).commit();
        }
        const MemoryKv::Table& first = voters(set).front()->kv(set).committed();
        for (const SimNode* node : voters(set)) {
            if (node->kv(set).committed() != first) {
                world_.fail("INV-same-state: the tables of set " + std::to_string(set.value()) +
                            " on node " + std::to_string(node->id().value()) +
                            " differ from those of its first voter");
            }
        }
        const state::Statistics statistics = voters(set).front()->machine(set).statistics();
        for (const state::PeerStatus& peer : statistics.peers) {
            if (peer.messages != 0) {
                world_.fail("set " + std::to_string(set.value()) + " still owes set " +
                            std::to_string(peer.set.value()) + " messages");
            }
        }
        for (const QueueStatus& queue : statistics.queues) {
            if (queue.name == kQueue && queue.sent != queue.acknowledged) {
                world_.fail("queue: set " + std::to_string(set.value()) + " counts " +
                            std::to_string(queue.sent) + " sent and " +
                            std::to_string(queue.acknowledged) + " acknowledged");
            }
        }
    }
}

void ClusterRun::will_delivered(std::uint64_t id) {
    for (const auto& device : devices_) {
        device->will_delivered(id);
    }
}

bool ClusterRun::queues_empty() {
    for (const GroupId set : sets()) {
        const state::Statistics statistics = voters(set).front()->machine(set).statistics();
        for (const auto& queue : statistics.queues) {
            const bool rejected = queue.name.starts_with("parked.queue.");  // Those stay.
            if (queue.messages != 0 && !rejected && !(sender_ && queue.name == sender_->queue()) &&
                queue.name != spread_outputs_.queue()) {
                return false;
            }
        }
        for (const auto& outbox : statistics.outboxes) {
            if (outbox.messages != 0 && outbox.name == SpreadOutputs::kSink) {
                return false;
            }
        }
    }
    return true;
}

bool ClusterRun::nothing_held() {
    for (const GroupId set : sets()) {
        const auto statistics = voters(set).front()->machine(set).statistics();
        if (statistics.inbox_messages != 0 ||
            std::any_of(statistics.peers.begin(), statistics.peers.end(),
                        [](const auto& peer) { return peer.messages != 0; })) {
            return false;
        }
    }
    return true;
}

bool ClusterRun::all_detached() {
    state::Statistics sum;
    for (const GroupId set : sets()) {
        const auto statistics = voters(set).front()->machine(set).statistics();
        sum.attached += statistics.attached;
        sum.inbox_messages += statistics.inbox_messages;
    }
    return sum.inbox_messages == 0 &&
           std::cmp_equal(sum.attached, std::ranges::count_if(devices_, &SimDevice::online));
}

void ClusterRun::check_retained() {
    // A home waits 5 s for the owner of a spread prefix, by its own clock, and then answers anyway.
    constexpr TimeUs kOwnerAwaited = 4 * kSecond;
    for (Operation& one : history.operations) {
        if (spreads_ && one.write && one.return_us != Operation::kNever &&
            one.return_us - one.call_us >= kOwnerAwaited) {
            one.return_us = Operation::kNever;
            ++totals_.spreads.retained_late;
        }
    }
    // What a partner took is retained only after its PUBACK, and perhaps twice. The rows on a
    // standby in docs/concepts/guarantees.md, "Repeated" and "Overtaken", allow that.
    for (std::size_t at = history.operations.size(); at-- != 0;) {
        Operation& one = history.operations[at];
        if (one.write && history.given_to_partner.contains(one.value)) {
            one.return_us = Operation::kNever;
            history.operations.push_back(Operation{one});
        }
    }
    const RegisterReport report = check_registers(history);
    if (!report.ok()) {
        world_.fail("retained: " +
                    (report.violations.empty() ? report.undecided : report.violations).front());
    }
}

void ClusterRun::check_queue_history() {
    std::vector<QueueOperation> operations = queue_apps_->requests().history();
    std::set<std::string> queues;
    for (const QueueOperation& operation : operations) {
        queues.insert(operation.queue);
    }
    for (const std::string& queue : queues) {
        follow_moves(operations, at_->split_check.moves_of(queue));
    }
    if (const auto all = check_queues(std::move(operations)); !all.empty()) {
        world_.fail("queue " + absl::StrJoin(all, "\nqueue "));
    }
}

void ClusterRun::check_history() {
    for (const auto& device : devices_) {
        device->settle_wills();
    }
    queue_.finish();
    if (queue_apps_) {
        check_queue_history();
    }
    if (std::string wrong = crew.judge(history); !wrong.empty()) {
        world_.fail(std::move(wrong));
    }
    history.given_to_partner = at_->checker.given_to_partner;
    check_retained();
    const DeliveryReport report = check_deliveries(history);
    totals_.sent = report.totals.sent;
    totals_.acknowledged = report.totals.acknowledged;
    totals_.delivered = report.totals.delivered;
    totals_.redelivered = report.totals.redelivered;
    totals_.owed = report.totals.owed;
    for (const Violation& violation : report.violations) {
        world_.fail(std::string(name_of(violation.rule)) + ": " + violation.text);
    }
}

void ClusterRun::check_rules() {
    const auto accepted = drain_outboxes(at_->around, at_->faults, RulesWithMemory::kAccepted);
    const auto outputs = drain_outboxes(at_->around, at_->faults, RulesWithMemory::kOutputs);
    totals_.rule_outputs = outputs.size();
    if (has_mistakes()) {
        totals_.parked = mistakes_.parked();
        const auto tokens = drain_outboxes(at_->around, at_->faults, Mistakes::kTokens);
        if (std::string fault = mistakes_.judge(tokens); !fault.empty()) {
            world_.fail(std::move(fault));
        }
    }
    if (std::string fault = check_rule_state(accepted, outputs); !fault.empty()) {
        world_.fail(std::move(fault));
    }
}

// The rules with memory have sinks that are first called in check_rules().
void ClusterRun::check_spread() {
    if (std::string wrong = spreads_->judge(*at_, options_.workload != Workload::kRules);
        !wrong.empty()) {
        world_.fail(std::move(wrong));
    }
    spread_outputs_.note_deliveries(totals_.spreads);
}

void ClusterRun::check_shadow_history() {
    std::string wrong = shadow_apps_->judge([this](const std::string& topic) {
        const MemoryKv& kv = voters(set_of(topic)).front()->kv(set_of(topic));
        return kv.committed().contains(key_of(state::Table::kRetained, topic));
    });
    if (!wrong.empty()) {
        world_.fail(std::move(wrong));
    }
}

void ClusterRun::collect(RunTotals& totals) {
    totals.runs = 1;
    totals.runs_with_sleepers = options_.sleepers ? 1 : 0;
    totals.events = world_.events();
    totals.relayed = at_->network.relayed();
    totals.log = at_->checker.totals;
    totals.devices = device_totals_;
    totals.faults = at_->faults.totals;
    totals.control.replicas_erased_for_room = at_->control_check.totals.replicas_erased_for_room;
    totals.queue = queue_.totals;
    totals.requests = queue_apps_ ? queue_apps_->requests().totals() : RequestTotals{};
    totals.streams = stream_apps_ ? stream_apps_->totals() : StreamTotals{};
    totals.shadows = shadow_apps_ ? shadow_apps_->totals() : ShadowTotals{};
    totals.splits = at_->split_check.totals;
    totals.splits.runs = options_.splits ? 1 : 0;
    totals.splits.runs_completed = totals.splits.completed != 0 ? 1 : 0;
    totals.operators = at_->people.totals;
    totals.campuses = campuses_ ? campuses_->totals() : CampusTotals{};
    for (const auto& node : at_->people.machines()) {
        if (node->alive()) {
            node->count_process();
        }
        sum_counters(totals.nodes, node->totals);
    }
    totals.covers = cover_faults_.totals;
    totals.covers.runs = options_.covers ? 1 : 0;
    totals.covers.sent_twice = totals.nodes.sent_twice;
}

void ClusterRun::begin() {
    founded_.people.start();
    if (sender_) {
        expect_five_nodes();
    }
    if (options_.spread) {
        begin_spreading();
    }
    for (const auto& device : devices_) {
        device->start();
    }
    for (const auto& app : apps_) {
        app->start();
    }
    if (options_.workload == Workload::kBroker) {
        one_broker_.start();
    }
    if (shadow_apps_) {
        shadow_apps_->start();
    }
    if (has_mistakes()) {
        mistakes_.start(founded_);
    }
    if (campuses_) {
        campuses_->start();
    } else if (sender_) {
        sender_->start();
        cover_faults_.start();
    } else {
        options_.splits ? split_faults_.start() : founded_.faults.start();
    }
}

void ClusterRun::begin_spreading() {
    Random& random = world_.random;
    spreads_ = std::make_unique<Spreads>(founded_, *this, split_faults_, totals_.spreads);
    if (has_spread_outputs()) {
        spread_outputs_.start(founded_);
    }
    // A second prefix would wait for sinks that are first called in check_rules().
    if (options_.workload == Workload::kRules) {
        prefixes_.resize(1);
    }
    // A run that splits is short, and must often divide a set that has spread prefixes.
    const bool at_once = random.chance(1, settings_.splits != 0 ? 2 : 6);
    for (std::string& prefix : std::exchange(prefixes_, {})) {
        spreads_->list(std::move(prefix), at_once ? 0 : world_.delay(kSecond, 12 * kSecond));
    }
    if (options_.workload == Workload::kBroker) {
        const std::string prefix{SpreadRounds::kPrefix};
        one_broker_.stem = prefix + "/";
        if (!options_.splits && random.chance(1, 2)) {
            prefixes_ = {prefix};  // The rounds are judged across its switch.
        } else {
            spreads_->list(prefix, world_.random.below(8 * kSecond));
        }
    }
}

void ClusterRun::expect_five_nodes() {
    founded_.people.waits = true;
    expect("INV-settles", kSettledWithin, [this] {
        return founded_.truth().nodes.size() < 5 ? "a node is not let in"
                                                 : unsettled(at_->around, at_->nodes);
    });
    founded_.people.waits = false;
}

// A run that has had no cover amid its faults gets one without them.
void ClusterRun::expect_cover() {
    if (world_.failure.empty() && !cover_faults_.has_handed_back()) {
        world_.run_until(world_.now() + 2 * kSecond);
        world_.run_until(world_.now() + cover_faults_.take_majority());
        heal();
    }
}

void ClusterRun::check_covers() {
    const state::Counters counted = cover_faults_.counters();
    CoverTotals& totals = cover_faults_.totals;
    totals.held = counted.cover_held;
    totals.in_order = counted.cover_returned;
    totals.late = counted.cover_late;
    totals.runs_completed = totals.held != 0 ? 1 : 0;
    if (totals.held != totals.in_order + totals.late) {
        world_.fail("INV-cover-fence: what was held has not come back once");
    }
    const GroupId home = voters(sets().front())
                             .front()
                             ->machine(sets().front())
                             .layout()
                             ->slots.set_of(sender_->queue());
    if (std::string wrong = sender_->judge(voters(home).front()->machine(home), totals);
        !wrong.empty()) {
        world_.fail(std::move(wrong));
    }
}

void ClusterRun::expect_campuses() {
    campuses_->heal();
    at_ = second_.get();
    heal();
    at_ = &founded_;
    heal();
    expect("INV-settles", 2 * kSettledWithin, [this] { return campuses_->unfinished(); });
    at_ = &campuses_->serving() == at_ ? at_ : second_.get();
}

void ClusterRun::judge() {
    const bool plain =
        !options_.splits && !options_.campus && !options_.covers && !spreads_ &&
        !options_.sleepers &&
        (options_.workload == Workload::kFull || options_.workload == Workload::kLight);
    // With a window of one entry or one CONNECT, a slow disk could not keep up with anything.
    const auto& channels = settings_.bounds.streams;
    const std::remove_cvref_t<decltype(channels)> product;
    const bool wide = !settings_.bounds.narrow &&
                      channels.pacer.window_max == product.pacer.window_max &&
                      channels.window_commands == product.window_commands &&
                      channels.window_bytes == product.window_bytes;
    if (world_.failure.empty() && plain && wide) {
        SlowDisks(founded_, *this).judge();
    }
    if (world_.failure.empty() && options_.sleepers) {
        expect_backlog_taken();
    }
    if (world_.failure.empty() && options_.workload == Workload::kFloods) {
        expect_floods();
    }
    if (world_.failure.empty() && options_.workload == Workload::kBroker) {
        expect_one_broker();
    }
    if (world_.failure.empty() && options_.workload == Workload::kBroker && spreads_) {
        expect_spread_rounds();
    }
    if (world_.failure.empty() && queue_apps_) {
        expect_drained();
    }
    if (world_.failure.empty() && stream_apps_) {
        expect_streams();
    }
    if (world_.failure.empty() && shadow_apps_) {
        expect_shadows();
    }
    mistakes_.mend();
    if (world_.failure.empty()) {
        expect_quiet();
        expect("INV-parking", 10 * kSecond,
               [this] { return has_mistakes() ? mistakes_.unfinished() : ""; });
        expect("INV-nothing-evicted", 0,
               [this] { return eviction(at_->nodes, queue_apps_ != nullptr); });
        expect("INV-brake", 3 * kSecond, [this] { return shut_brake(at_->nodes); });
    }
    if (world_.failure.empty()) {
        expect_equal();
    }
    if (world_.failure.empty() && spreads_) {
        check_spread();
    }
    if (world_.failure.empty()) {
        check_rules();
        check_history();
    }
    if (world_.failure.empty() && shadow_apps_) {
        check_shadow_history();
    }
    if (world_.failure.empty() && sender_) {
        check_covers();
    }
    if (world_.failure.empty() && options_.splits) {
        at_->split_check.check_end();
    }
}

void ClusterRun::audit_tables() {
    for (const GroupId set : sets()) {
        const Faults::Nodes nodes = voters(set);
        if (nodes.empty()) {
            continue;  // a child that is not founded yet
        }
        SimNode& voter = *nodes.front();
        voter.machine(set).commit();
        HashedKv table(voter.kv(set).committed(), voter.kv(set).applied());
        if (const std::string wrong = state::audit(table, voter.machine(set)); !wrong.empty()) {
            world_.fail("balance: set " + std::to_string(set.value()) + ": " + wrong);
        }
    }
}

RunResult ClusterRun::run() {
    begin();
    const TimeUs until = world_.now() + (campuses_                    ? 20
                                         : light() || options_.splits ? 12
                                                                      : 16) *
                                            kSecond;
    while (world_.failure.empty() && world_.now() < until &&
           (!options_.splits || at_->split_check.totals.completed < settings_.splits)) {
        world_.run_until(world_.now() + 250 * kMs);
    }
    if (sender_) {
        world_.run_until(cover_faults_.stop());
    }
    if (world_.failure.empty()) {
        campuses_ ? expect_campuses() : heal();
    }
    if (sender_) {
        expect_cover();
    }
    if (world_.failure.empty()) {
        expect_leaders();
        expect_returns();
        if (spreads_) {
            expect_spread();
        }
        if (options_.splits) {
            expect_grown();
        }
        if (options_.sleepers) {
            send_workers_away();
        }
        expect_settled();
    }
    if (!went_back) {
        judge();
    }
    if (world_.failure.empty()) {
        audit_tables();
    }
    if (world_.failure.empty() && options_.seed % 5 == 2 && !campuses_ && !options_.sleepers &&
        has_level(kLevelOfTwoTimes)) {
        ClockSteps(founded_, *this).run(options_.workload == Workload::kLight);
    }
    collect(totals_);
    RunResult result;
    result.failure = world_.failure;
    result.totals = totals_;
    std::ostringstream text;
    text << settings_.founders << " founders, " << settings_.sets << " sets, " << devices_.size()
         << " devices, " << settings_.bounds.text() << ", ways "
         << settings_.narrow.peer_messages_max << " or " << settings_.narrow.peer_bytes_max
         << (settings_.small_disks ? ", small disks" : "");
    result.settings = text.str();
    result.trace.assign(world_.trace.begin(), world_.trace.end());
    return result;
}

}  // namespace

RunResult run_cluster(const RunOptions& options) { return ClusterRun(options).run(); }

}  // namespace causeway::sim
