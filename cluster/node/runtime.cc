#include "cluster/node/runtime.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "cluster/members/admission.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/upgrade.h"
#include "cluster/node/disk_layers.h"
#include "cluster/wire/codec.h"
#include "core/io/thread_name.h"

namespace causeway::node {
namespace {

constexpr std::uint64_t kMaintenanceMs = 200;
// The store reserves 4 MiB for its manifest and writes a few small files.
constexpr std::uint64_t kStartBytes = 8U << 20;

OpenFault fault_of(wal::LogFault fault) {
    return fault == wal::LogFault::kNoSpace   ? OpenFault::kNotNow
           : fault == wal::LogFault::kForeign ? OpenFault::kConfiguration
                                              : OpenFault::kDamage;
}

// Another number of sets looks for sessions and messages where they are not. A log with just the
// configured sets has been written with that number, whatever the cluster began with.
Result<> check_set_count(const NodeOptions& options, wal::Disk& files, const wal::Log& log) {
    const auto machine = stored_control(files);
    if (!machine) {
        return {};  // there is no cluster yet, or open_control() says what is wrong
    }
    std::uint32_t logged = 0;
    for (std::uint32_t set = 1; set <= control::kSetsMax; ++set) {
        const bool moved = replica::knows(log, Departures::record_of(GroupId(set)));
        logged += moved || replica::knows(log, GroupId(set)) ? 1U : 0U;
    }
    const std::uint32_t stored = machine->model().sets;
    if (stored == 0 || options.sets == stored || options.sets == logged) {
        return {};
    }
    return fail(
        "cluster.sets is " + std::to_string(options.sets) + ", but the data in " +
        options.data_dir + " was written with another number: set cluster.sets to " +
        std::to_string(stored) +
        (logged > stored ? " (or to " + std::to_string(logged) + ", if it last ran so)" : "") +
        ", or begin with an empty data directory");
}

}  // namespace

Node::Runtime::Runtime(NodeOptions options, Clock& clock, Router& router, Fatal fatal)
    : options_(std::move(options)),
      clock_(clock),
      fatal_(std::move(fatal)),
      router_(router),
      disk_watch_(options_.disk_reserve_bytes, options_.log.segment_bytes) {
    make_sets();
}

void Node::Runtime::make_sets() {
    sets_.clear();
    for (std::uint32_t set = 1; set <= options_.sets; ++set) {
        sets_.emplace_back(set);
    }
    slots_ = SlotMap::even(sets_.front(), options_.sets);
}

Node::Runtime::~Runtime() {
    stop();
    drop_loop_parts();
}

// What hangs on the loop goes before the loop.
void Node::Runtime::drop_loop_parts() {
    hook_ = {};
    tick_.reset();
    maintenance_.reset();
    save_again_.reset();
    links_.reset();
}

Result<> Node::Runtime::open() {
    if (auto opened = open_disk(options_.data_dir, posix_files_, files_); !opened) {
        return opened;
    }
    if (auto opened = open_level_mark(); !opened) {
        return opened;
    }
    auto identity = read_identity(*files_, options_.data_dir, options_.random);
    if (!identity) {
        return refuse(OpenFault::kDamage, identity.error().message);
    }
    identity_ = *identity;
    if (auto counted = count_boot(*files_, identity_); !counted) {
        return counted;
    }
    if (auto opened = open_membership(); !opened) {
        return opened;
    }
    disk_ = options_.disk;
    // A replica that is behind is sent entries from the log, and the core loop reads those.
    const auto caching = has_links() ? wal::Caching::kCached : wal::Caching::kDirect;
    if (auto opened = open_disk(options_.data_dir + "/wal", posix_disk_, disk_, caching); !opened) {
        return opened;
    }
    // The store first: the log takes space for its next segment as soon as it is open.
    if (auto opened = open_store(); !opened) {
        return opened;
    }
    if (auto opened = open_log(); !opened) {
        return opened;
    }
    open_mailboxes();
    if (auto opened = open_sets(); !opened) {
        return opened;
    }
    if (auto opened = open_control(); !opened) {
        return opened;
    }
    if (auto opened = open_links(); !opened) {
        return opened;
    }
    open_backups();
    apply_thread_.start();
    thread_ = std::thread([this] {
        io::name_thread("core");
        run();
    });
    return {};
}

tl::unexpected<Error> Node::Runtime::refuse(OpenFault fault, std::string line) {
    open_fault_ = fault;
    return fail(std::move(line));
}

tl::unexpected<Error> Node::Runtime::refuse(const RecoveryError& error) {
    if (error.fault == RecoveryFault::kTooNew) {
        return refuse(OpenFault::kConfiguration, options_.data_dir + "/" + error.message);
    }
    const bool damage = error.fault == RecoveryFault::kDamage;
    return refuse(damage ? OpenFault::kDamage : OpenFault::kNotNow, error.message);
}

// RocksDB cannot be trusted to open without space: it aborts where a write of its files is cut.
Result<> Node::Runtime::open_store() {
    const auto free_bytes = disk_->free_bytes();
    if (free_bytes && *free_bytes < kStartBytes) {
        return fail(options_.data_dir + ": no space: " + std::to_string(*free_bytes) +
                    " bytes are free and a start takes " + std::to_string(kStartBytes) +
                    "; free some on this file system and start again");
    }
    store::StoreOptions store_options;
    store_options.write_buffer_bytes = options_.store_write_buffer_bytes;
    store_options.block_cache_bytes = options_.store_cache_bytes;
    store_options.open_files_max = options_.store_files_max;
    store_options.fatal = fatal_;
    store_options.note = options_.note;
    store_options.layer = disk_layers().store;
    const std::string directory = options_.data_dir + "/store";
    if (auto made = wal::make_directory(directory); !made) {
        return fail(made.error().message);
    }
    auto store = store::Store::open(directory, store_options);
    if (!store) {
        return refuse(store.error().damaged ? OpenFault::kDamage : OpenFault::kNotNow,
                      store.error().message);
    }
    store_ = std::move(*store);
    return {};
}

// `disk` stays if there is one, else it becomes the directory's, which `own` then holds.
Result<> Node::Runtime::open_disk(const std::string& directory, std::shared_ptr<wal::Disk>& own,
                                  wal::Disk*& disk, wal::Caching caching) {
    if (disk == nullptr) {
        auto opened = open_layered_disk(directory, caching);
        if (!opened) {
            return fail(opened.error().message);
        }
        own = std::move(*opened);
        disk = own.get();
    }
    return {};
}

Result<> Node::Runtime::open_log() {
    options_.log.log_id = identity_.id;
    auto log = wal::Log::open(*disk_, options_.log);
    if (!log) {
        return refuse(fault_of(log.error().fault),
                      "the write-ahead log in " + options_.data_dir +
                          "/wal cannot be used: " + log.error().text());
    }
    // Raft bounds what each group has under way (raft::Options::unapplied_bytes_max), and cannot
    // take an append back. A second bound that counts otherwise could only end the process.
    options_.writer.queue_bytes_max = UINT64_MAX;
    writer_ = std::make_unique<wal::Writer>(*disk_, std::move(*log), options_.writer);
    return {};
}

void Node::Runtime::open_mailboxes() {
    from_loops_ =
        std::make_unique<io::Mailbox<FromLoop>>(loop_, [this](std::vector<FromLoop>& messages) {
            applied_->drain();  // a loop may ask for something because it was told what was applied
            for (FromLoop& message : messages) {
                core_->on_loop(message);
            }
        });
    applied_ = std::make_unique<io::Mailbox<replica::Applied>>(
        loop_, [this](std::vector<replica::Applied>& all) {
            for (replica::Applied& applied : all) {
                note_losses(applied);
                core_->on_applied(applied);
            }
        });
    appended_ = std::make_unique<io::Mailbox<Appended>>(loop_, [this](std::vector<Appended>& all) {
        for (const Appended& appended : all) {
            core_->on_appended(appended.group, appended.seq);
        }
    });
}

Result<> Node::Runtime::open_links() {
    outgoing_ = std::make_unique<io::Mailbox<Outgoing>>(loop_, [this](std::vector<Outgoing>& all) {
        applied_->drain();  // the same for loops of other nodes
        // A link keeps large frames where they were written; small ones are cheaper to copy.
        constexpr std::size_t kCopiedBytesMax = 4096;
        for (Outgoing& outgoing : all) {
            if (links_ && outgoing.frames.size() > kCopiedBytesMax) {
                const SharedBytes frames = SharedBytes::take(std::move(outgoing.frames));
                links_->send(outgoing.to, absl::MakeConstSpan(&frames, 1));
            } else if (links_) {
                links_->send(outgoing.to, outgoing.frames);
            }
        }
    });
    if (!has_links()) {
        return {};
    }
    link::LinkOptions options;
    options.self = options_.self;
    options.cluster_id = control::handshake_id(control_->model(), options_.cluster);
    options.node_uuid = identity_.id;
    options.boot = identity_.boot;
    options.server = options_.link_server;
    options.client = options_.link_client;
    options.seed = options_.random;
    options.name = options_.name;
    const bool apart = options_.bind_port != 0;
    options.host = apart ? options_.bind_host : options_.host;
    options.port = apart ? options_.bind_port : options_.port;
    options.announced = {options_.host, options_.port};
    options.features = level_features(options_.level);
    add_origin_word(options.features);
    auto links = link::Links::open(loop_, options, *this);
    if (!links) {
        const std::string& line = links.error().message;
        const bool foreign = !apart && !line.ends_with("in use") && !line.ends_with("denied");
        return fail(foreign ? line +
                                  "; if others reach this node by a name or an address that this "
                                  "machine does not have, say where to listen in cluster.bind"
                            : line);
    }
    links_ = std::move(*links);
    links_->set_peers(peers_of(control_->model()));
    return {};
}

Result<> Node::Runtime::open_sets() {
    if (auto same = check_set_count(options_, *files_, writer_->log()); !same) {
        return refuse(OpenFault::kConfiguration, same.error().message);
    }
    CoreOptions options;
    options.self = options_.self;
    options.uuid = identity_.id;
    options.boot = identity_.boot;
    options.sets = sets_;
    options.slots = slots_;
    options.nodes = std::max<std::size_t>(1, options_.members.size());
    core_ = std::make_unique<Core>(options, clock_, router_, *this);
    core_->view().limits = options_.limits;
    departures_ = std::make_unique<Departures>(*core_, *this);
    if (auto recovered = departures_->recover(writer_->log().groups()); !recovered) {
        return refuse(OpenFault::kDamage, recovered.error().message);
    }
    for (const GroupId set : sets_) {
        if (departures_->is_away(set) || !recovery().holds(set)) {
            continue;
        }
        if (auto opened = open_set(set); !opened) {
            return opened;
        }
    }
    return {};
}

Result<> Node::Runtime::append_and_wait(wal::Batch batch) {
    std::promise<bool> written;
    const auto appended = writer_->append(std::move(batch), [&](const wal::AppendOutcome& outcome) {
        written.set_value(outcome.result.has_value());
    });
    if (!appended || !written.get_future().get()) {
        return fail("the write-ahead log in " + options_.data_dir + " cannot be written");
    }
    return {};
}

Result<> Node::Runtime::open_set(GroupId set) {
    Held& held = held_[set];
    held.kv = store_->kv(set);
    auto machine = std::make_unique<state::Machine>(*held.kv);
    if (auto loaded = machine->load(); !loaded) {
        return refuse(OpenFault::kDamage, loaded.error().message);
    }
    if (const std::uint32_t level = machine->limits().level; level > options_.level) {
        return refuse(OpenFault::kConfiguration,
                      too_old_for("the data in " + options_.data_dir, level, options_.level));
    }
    auto recovered = recovery().open_replica(replica_options(set), held.kv->applied(),
                                             store_->snapshot_meta(set));
    if (!recovered) {
        return refuse(recovered.error());
    }
    held.reader = std::move(recovered->reader);
    add_set(set, recovered->start, held, std::move(machine));
    return {};
}

Recovery Node::Runtime::recovery() {
    return {writer_->log(), bootstrap(),
            [this](wal::Batch batch) { return append_and_wait(std::move(batch)); }};
}

replica::ReplicaOptions Node::Runtime::replica_options(GroupId group) const {
    replica::ReplicaOptions options;
    options.group = group;
    options.erased = departures_->erased_end(group);
    options.raft.id = options_.self;
    options.raft.seed = options_.random + group.value();
    return options;
}

void Node::Runtime::add_set(GroupId set, const raft::Start& start, Held& held,
                            std::unique_ptr<state::Machine> machine) {
    replica::ReplicaOptions options = replica_options(set);
    options.recorder = options_.recorder;
    core_->add_set(options, start, *held.reader, *machine);
    replica::RingLimits ring;
    // Nobody attaches again where there is no other node to go to.
    ring.bytes_max = has_links() ? ring.bytes_max : 0;
    auto applied = std::make_unique<replica::SetState>(set, std::move(machine), *this, ring);
    applied->record_steps(options_.recorder, held.reader->last_index());
    apply_thread_.adopt(set, std::move(applied));
}

void Node::Runtime::run() {
    tick_ = std::make_unique<io::Timer>(loop_, [this] {
        applied_->drain();
        core_->on_tick();
        const SetCounters taken = core_->counters();
        scheduling_.set_busy(load_.is_busy(taken.commands + taken.unlogged, clock_.mono_ms()));
    });
    tick_->start(kTickMs, kTickMs);
    maintenance_ = std::make_unique<io::Timer>(loop_, [this] { on_maintenance(); });
    maintenance_->start(0, kMaintenanceMs);
    flushed_at_ = clock_.mono_ms();
    hook_ = loop_.at_turn_end([this] { core_->end_turn(); });
    control_->begin();
    loop_.run();
    drop_loop_parts();
}

// --- the end -----------------------------------------------------------------------------------

// Asks on the core loop until it is done.
void Node::Runtime::wait_until(std::chrono::milliseconds limit, const std::function<bool()>& done) {
    const auto until = std::chrono::steady_clock::now() + limit;
    while (std::chrono::steady_clock::now() < until) {
        std::promise<bool> answer;
        auto asked = answer.get_future();
        loop_.post([&] { answer.set_value(done()); });
        if (asked.get()) {
            return;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
}

// Asks once; true: it does not lead, or nobody could take over.
bool Node::Runtime::hand_over(replica::Replica& replica, std::map<GroupId, bool>& asked) {
    const auto [sent, first] = asked.try_emplace(replica.group(), false);
    if (first) {
        sent->second = replica.hand_over();
    }
    return !sent->second || !replica.raft().leads();
}

void Node::Runtime::stop() {
    if (std::exchange(stopped_, true)) {
        return;
    }
    stopping_ = true;
    if (thread_.joinable()) {
        // Others lead within 1 s, and gateways go on there. What still leads applies what it was
        // given, or 3 s have gone.
        constexpr auto kHandOverMax = std::chrono::seconds(1);
        constexpr auto kDrainMax = std::chrono::seconds(3);
        std::map<GroupId, bool> asked;
        wait_until(kHandOverMax, [this, &asked] {
            bool all = true;
            for (const auto& [id, held] : core_->sets()) {
                all = hand_over(held->replica(), asked) && all;
            }
            if (control_ && control_->group().replica() != nullptr) {
                all = hand_over(*control_->group().replica(), asked) && all;
            }
            return all;
        });
        wait_until(kDrainMax, [this] {
            return !control_->group().saving() &&
                   std::all_of(core_->sets().begin(), core_->sets().end(),
                               [](const auto& item) { return item.second->idle(); });
        });
        loop_.stop();
        thread_.join();
    }
    if (writer_) {
        writer_->stop();
    }
    if (store_) {
        store_->stop_waiting();  // for space: the log has what is not in the store
    }
    apply_thread_.stop();
    eraser_.reset();
    if (store_) {
        (void)store_->flush();  // only saves replaying the log at the next start
    }
}

}  // namespace causeway::node
