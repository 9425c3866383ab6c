#include "gateway/program/serve/serve.h"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/backup/backup_cut.h"
#include "cluster/backup/backup_origin.h"
#include "cluster/control/folder_rules.h"
#include "cluster/node/node.h"
#include "core/crypto/crypto.h"
#include "core/io/clock.h"
#include "core/io/periodic_trim.h"
#include "core/io/processors.h"
#include "core/io/signals.h"
#include "gateway/admin/api/audit/audit_search.h"
#include "gateway/admin/api/rules/canary.h"
#include "gateway/admin/api/nodes/node_part.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/campus/campus_api.h"
#include "gateway/admin/console/console.h"
#include "gateway/admin/live/live.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/admin/rulewatch/rule_watch.h"
#include "gateway/admin/sealing/keeper.h"
#include "gateway/admin/sessions/clients_api.h"
#include "gateway/admin/tracing/ring.h"
#include "gateway/admin/tracing/tracing.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/serve/alarm_setup.h"
#include "gateway/program/serve/file_reader.h"
#include "gateway/program/serve/watched_threads.h"
#include "gateway/program/serve/api/api_server.h"
#include "gateway/program/serve/access/auth_setup.h"
#include "gateway/program/serve/files/config_watch.h"
#include "gateway/program/serve/process/data_folder.h"
#include "gateway/program/serve/process/descriptor_budget.h"
#include "gateway/program/serve/process/disk_trouble.h"
#include "gateway/program/serve/cluster/joining.h"
#include "gateway/program/serve/kafka/kafka_loops.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/cluster/leaving.h"
#include "gateway/program/serve/tls/link_tls.h"
#include "gateway/program/serve/tls/listeners_tls.h"
#include "gateway/program/serve/rules/own_rules.h"
#include "gateway/program/serve/api/probes.h"
#include "gateway/program/serve/process/program.h"
#include "gateway/program/serve/process/program_log.h"
#include "gateway/program/serve/api/readiness.h"
#include "gateway/program/serve/cluster/rebalance.h"
#include "gateway/program/serve/api/resources.h"
#include "gateway/program/serve/access/sealing_keys.h"
#include "gateway/program/serve/tls/served_tls.h"
#include "gateway/program/serve/process/service_manager.h"
#include "gateway/program/serve/rules/sinks.h"
#include "gateway/program/serve/files/standing.h"
#include "gateway/program/serve/check/start_obstacles.h"
#include "gateway/program/serve/sys_publisher.h"
#include "gateway/program/serve/upkeep.h"
#include "gateway/program/serve/process/watchdog.h"
#include "gateway/routing/router/rule_metrics.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kGraceMs = 2'000;
constexpr std::uint64_t kRulesPollMs = 500;
constexpr std::uint64_t kAuthPollMs = 1'000;
constexpr std::uint64_t kFilesPollMs = 2'000;
constexpr std::uint64_t kTlsWarnMs = 12ULL * 3600 * 1000;

// The parts in the order they are made; destroyed in the opposite one.
// Large because it is the root, where the order of the members makes each part outlive its users.
class Hub {
public:
    Hub(const Config& config, ConfigOptions options)
        : config_(config),
          descriptors_(config),
          config_watch_(std::move(options)),
          seed_(crypto::random_number()),
          router_(config.node.name, seed_, config.rules.limits),
          kept_(config.node.data_dir + "/last-good", config.files.keep_last_good,
                keys_.ring().get(), config.node.data_dir + "/revocations"),
          own_rules_(config.rules_dir, kept_),
          rules_timer_(admin_, [this] { reload_rules(false); }),
          files_timer_(admin_, [this] { refresh_files(false); }),
          warn_timer_(admin_, [this] { warn_of_tls(); }),
          auth_timer_(admin_, [this] { auth_.refresh(*gateway_); }),
          reload_signal_(admin_, {SIGHUP}, [this](int) { reload(); }),
          readiness_(admin_, config_) {}

    Result<> open();
    // Of the process if open() fails.
    [[nodiscard]] int exit_status() const { return exit_status_; }
    void run();

private:
    Result<> open_node(const std::string& restored_from);
    Result<> open_gateway();
    Result<> open_api();
    void open_scrubbing();
    // `own_files`: they are those of rules_dir, or a version that was made of one.
    void activate(const std::shared_ptr<const rules::RuleSet>& set, bool own_files);
    [[nodiscard]] rules::SinkReach reach(bool own_files) const {
        return sink_reach(config_, own_files, descriptors_.limit(), node_->sets().size());
    }
    [[nodiscard]] api::EvaluatedRules evaluated() {
        return {[this] { return router_.active(); }, [this] { return router_.statistics(); },
                reach(false), [this] { return own_rules_.named_sources(); },
                [this] { return own_rules_.newest(); }, [this] { reload_rules(true); }};
    }
    void take_rules(const control::RuleVersion& version);
    void try_canary(const std::shared_ptr<const rules::RuleSet>& set, std::uint32_t share);
    void offer_to_backups(bool own_rules);
    void reload_rules(bool always);
    void reload();
    // Effect: reads certificates, keys, CAs, revocation lists and the secrets of sinks again.
    void refresh_files(bool always) {
        link_tls_.refresh(*node_, now_s(), always);
        campus_tls_.refresh(*node_, now_s(), always);
        tls_.refresh(*gateway_, now_s(), always);
        if (api_) {
            api_->refresh_tls(always);
        }
        const bool soon = kept_.revocations()->take_activity();  // All need what one has read.
        files_timer_.start(soon ? kFilesPollMs / 20 : kFilesPollMs, kFilesPollMs);
        sinks_.refresh(always);
        keys_.refresh(always);
        config_watch_.refresh();
        descriptors_.tell_refusals(admin_.now_ms());
        tell_lost_lines();
        if (!always && stamps_of_unnamed_lists(config_) != unnamed_lists_) {
            warn_of_tls();
        }
    }
    [[nodiscard]] std::vector<Standing> standings() const;
    void warn_of_tls() {
        unnamed_lists_ = stamps_of_unnamed_lists(config_);
        tls_.warn(now_s());
        link_tls_.warn(now_s());
        campus_tls_.warn(now_s());
        api_tls_.warn(now_s());
    }
    [[nodiscard]] std::int64_t now_s() const {
        return static_cast<std::int64_t>(clock_.wall_ms() / 1000);
    }
    [[nodiscard]] std::string more_metrics();
    void stop();

    Config config_;
    DescriptorBudget descriptors_;
    ConfigWatch config_watch_;
    int exit_status_ = kExitConfiguration;
    std::uint64_t seed_;
    io::SystemClock clock_;
    tracing::Ring ring_{config_.trace, crypto::random_number()};
    router::RulesRouter router_;
    SealingKeys keys_{config_};
    KeptFiles kept_;
    OwnRules own_rules_;
    io::Loop admin_;  // the main thread: API, signals, rule files
    Sinks sinks_{admin_, config_.node.name, config_.rules.limits.parks};
    rulewatch::RuleWatch rule_watch_{admin_, router_,
                                     [](const auto& line) { spdlog::warn("{}", line); }};
    Leaving leaving_{admin_, config_.leave};
    std::unique_ptr<node::Node> node_;
    ListenersTls tls_;
    LinkTls link_tls_;
    LinkTls campus_tls_{LinkTls::To::kCampus};
    std::unique_ptr<net::Gateway> gateway_;
    registry::Directory directory_{*keys_.ring()};
    AuthSetup auth_;
    ApiTls api_tls_;
    std::string unnamed_lists_;  // their stamps at the last warnings
    api::Routes routes_;
    std::optional<api::Questions> questions_;
    std::optional<Resources> resources_;
    std::optional<Rebalance> rebalance_;
    std::optional<sessions::ClientsApi> clients_;
    std::unique_ptr<live::Live> live_;
    std::optional<tracing::Tracing> tracing_;
    std::optional<campus::CampusApi> campus_;
    std::unique_ptr<alarms::Alarms> alarms_;
    std::optional<sealing::Keeper> sealing_;
    Upkeep upkeep_{admin_, config_, router_};
    std::unique_ptr<ApiServer> api_;
    std::optional<KafkaLoops> kafka_;
    io::Timer rules_timer_;
    io::Timer files_timer_;
    io::Timer warn_timer_;
    SysPublisher sys_{admin_, config_};
    io::Timer auth_timer_;
    // From before the first file is read until the end: a start and a stop may take a while, and
    // what it asks for during the start is done when the loop runs.
    io::SignalWatcher reload_signal_;
    Readiness readiness_;
    Watchdog watchdog_{admin_};
    ClusterRules cluster_;
};

Result<> Hub::open() {
    exit_status_ = kExitNotNow;
    auto open_to_others = open_data_folder(config_.node.data_dir);
    if (!open_to_others) {
        return tl::unexpected(open_to_others.error());
    }
    if (!open_to_others->empty()) {
        spdlog::warn("{}", *open_to_others);
    }
    if (auto opened = keys_.open(); !opened) {
        exit_status_ = keys_.may_open_later() ? kExitNotNow : kExitConfiguration;
        return opened;
    }
    exit_status_ = kExitConfiguration;
    const auto origin = node::read_backup_origin(config_.node.data_dir);
    if (!origin) {
        return tl::unexpected(origin.error());
    }
    config_.node.sets = sets_to_open(config_.node);
    if (!origin->backup_id.empty()) {
        spdlog::info("the data began with backup {}, and has its {} sets", origin->backup_id,
                     origin->founding_set_count);
        config_.node.sets = origin->founding_set_count;
    }
    // A node alone leads as soon as it runs, and what waited there is for the rules.
    const std::string& data = config_.node.data_dir;
    std::error_code unknown;
    auto loaded = own_rules_.open(std::filesystem::exists(data + "/identity", unknown),
                                  restored_rules(data, config_.node.name, *keys_.ring()));
    if (!loaded) {
        return tl::unexpected(loaded.error());
    }
    router_.activate(*loaded);
    load_all_lists(config_, *kept_.revocations());
    recall_cluster_trust(kept_);
    if (auto opened = open_node(origin->backup_id); !opened) {
        return opened;
    }
    readiness_.clear();  // the directory is ours alone now
    spdlog::info("data in {}", std::filesystem::absolute(config_.node.data_dir, unknown).string());
    offer_to_backups(true);
    if (*loaded) {
        activate(*loaded, true);
    }
    node_->watch_level(admin_, [this](std::uint32_t level) { directory_.set_level(level); });
    const auto take_documents = [this](const node::Node::SharedDocuments& documents) {
        live_->read(*documents);
        if (follow_cluster_trust(*documents, kept_)) {
            refresh_files(false);  // before the catalogue, with which clients can log in
        }
        for (const std::string& problem : directory_.update(documents)) {
            spdlog::error("{}; it counts as absent", problem);
        }
    };
    node_->watch_documents(admin_, take_documents, directory_.make_provisional());
    node_->watch_rules(admin_, [this](const control::RuleVersion& rules) { take_rules(rules); });
    if (auto opened = open_gateway(); !opened) {
        return opened;
    }
    questions_.emplace(admin_, *node_, config_.node.name,
                       [this](std::string_view question, node::Node::Reply reply) {
                           api::answer_part(admin_, *node_, evaluated(), question,
                                            std::move(reply));
                       });
    resources_.emplace(admin_, routes_, *questions_, config_.node.data_dir);
    rebalance_.emplace(Rebalance::Parts{admin_, config_, *gateway_, *questions_, leaving_},
                       routes_);
    const auto sets = [this]() -> SetClient& { return api_->served().streams().sets; };
    clients_.emplace(sessions::ClientsApi::Parts{admin_, *node_, *gateway_, routes_, *questions_,
                                                 evaluated().active, sets,
                                                 router_.qos0_refusals()});
    live_ = std::make_unique<live::Live>(admin_, *node_, *gateway_, *questions_, recent_log());
    tracing_.emplace(config_.trace,
                     tracing::Parts{admin_, *node_, ring_, routes_, *questions_,
                                    [](const std::string& line) { spdlog::warn("{}", line); }});
    campus_.emplace(admin_, *node_, routes_, config_.node.core);
    alarms_ = open_alarms(
        {admin_, *node_, *gateway_, routes_, *questions_}, config_.alarms,
        {router_, sinks_, std::bind_front(&Hub::standings, this), api_, *campus_, upkeep_});
    if (auto opened = config_.api.enabled ? open_api() : Result<>(); !opened) {
        return opened;
    }
    open_scrubbing();
    upkeep_.attach(*node_, api_ ? &api_->served() : nullptr, routes_);
    upkeep_.keep_quotas(admin_, *node_, directory_, api_ ? &api_->served() : nullptr, routes_,
                        {gateway_->counts(), gateway_->rates(), *questions_});
    rule_watch_.attach(
        *node_, sets, routes_, *questions_,
        {std::bind_front(&Sinks::health, &sinks_), std::bind_front(&Sinks::retry_now, &sinks_)},
        std::bind_front(&Hub::try_canary, this));
    api::add_audit_search(admin_, routes_, *questions_, directory_,
                          [this] { return api_ ? api_->audit_log() : nullptr; });
    kept_.forget_others();
    readiness_.note_ports(*gateway_, api_.get(), routes_, *questions_);
    return {};
}

// Sealing and erasure both remove old bytes from the disk.
void Hub::open_scrubbing() {
    const auto seal_own_copies = [this] {
        kept_.seal_anew();
        offer_to_backups(cluster_.version == 0);
    };
    sealing_.emplace(sealing::Keeper::Parts{
        admin_, *node_, routes_, *questions_, seal_own_copies, [this] { return keys_.leftovers(); },
        [](const std::string& line) { spdlog::info("sealing: {}", line); }});
    upkeep_.serve_erasure({admin_, *node_, directory_, routes_, *questions_,
                           [](const std::string& line) { spdlog::info("erasure: {}", line); }},
                          api_ ? &api_->served() : nullptr);
}

Result<> Hub::open_api() {
    exit_status_ = kExitConfiguration;
    if (auto opened = api_tls_.open(config_, now_s(), kept_); !opened) {
        return opened;
    }
    auto oidc = read_oidc_files(config_.api.access);
    if (!oidc) {
        return tl::unexpected(oidc.error());
    }
    config_.api.access.oidc = std::move(*oidc);
    exit_status_ = kExitNotNow;
    auto api = ApiServer::open(
        admin_, config_, api_tls_,
        {*node_, *gateway_, directory_, routes_, nullptr,
         [this] { return problems_of(standings()); }, nullptr, &ring_,
         questions_ ? &*questions_ : nullptr},
        [this] { return more_metrics(); }, evaluated());
    if (!api) {
        exit_status_ = api.error().damaged ? kExitDisk : kExitNotNow;
        return fail(api.error().message);
    }
    api_ = std::move(*api);
    kafka_.emplace(config_, KafkaLoops::Parts{admin_, *node_, *gateway_, directory_, *questions_,
                                              *api_->audit_log(), router_});
    own_rules_.on_change(std::bind_front(&ApiServer::record_own_rules, api_.get()));
    live_->serve(api_->served(), routes_, api_->public_url());
    rebalance_->go_by(add_probes(admin_, routes_, *node_, *gateway_, *api_, [this] {
        return leaving_.has_begun() ? leaving_.progress() : rebalance_->hindrance();
    }));
    console::add_routes(routes_, [this](auto take) { live_->origins(std::move(take)); });
    return {};
}

Result<> Hub::open_node(const std::string& restored_from) {
    node::NodeOptions options = config_.node;
    options.restored_from = restored_from;
    options.store_files_max = descriptors_.store_files();
    options.random = seed_;
    options.lanes = options.lanes != 0 ? options.lanes : lanes_for(io::usable_processors());
    options.keys = keys_.ring();
    options.recorder = &ring_;
    router_.set_recorder(&ring_);
    router_.qos0_refusals().start(config_.gateway.shard.history_events_max, seed_);
    router_.set_features(std::bind_front(&registry::Directory::features_of, &directory_));
    router_.set_presence([this] { return directory_.shared_catalogue()->has_presence_events; });
    options.version = program_version();
    options.level = program_level();
    options.disk_plan = disk_plan_of(config_);
    options.note = [](const std::string& line) { spdlog::warn("{}", line); };
    options.is_leaving = [this] { return leaving_.has_begun(); };
    options.cut_off = end_cut_off_gateway;
    options.too_old = [](const std::string& line) {
        spdlog::error("stopping: {}", line);
        end_log();
        std::_Exit(kExitConfiguration);
    };
    if (auto opened = link_tls_.open(config_.tls.link, options, kept_).and_then([&] {
            return campus_tls_.open(config_.tls.campus, options, kept_);
        });
        !opened) {
        return opened;
    }
    const std::string remedy = remedy_for_damage(options.data_dir, options.link_server != nullptr);
    auto node = node::Node::open(
        std::move(options), clock_, [this]() -> Router& { return router_.add_lane(); },
        std::bind_front(end_process, remedy));
    if (!node) {
        exit_status_ = exit_status_of(node.error().fault);
        const std::string& line = node.error().message;
        const bool damage = exit_status_ == kExitDisk && remedy_for_shortage(line).empty();
        return fail(damage ? line + "; " + remedy : line);
    }
    node_ = std::move(*node);
    sinks_.bridges().attach(*node_, config_, router_.features_of(), &ring_);
    sinks_.attach(*node_, seed_, &ring_);
    return {};
}

Result<> Hub::open_gateway() {
    net::GatewayOptions options = sized_for_machine(config_.gateway, io::usable_processors(),
                                                    io::usable_memory_bytes(io::cgroup_limits()));
    options.shard.core_wait_ms = core_wait_ms(config_);
    options.shard.random = seed_;
    options.shard.node_name = config_.node.name;
    options.shard.recorder = &ring_;
    exit_status_ = kExitConfiguration;
    if (auto opened = auth_.open(config_.auth, directory_, options.shard.auth, &kept_); !opened) {
        return opened;
    }
    options.shard.auth.enrol = config_.api.enabled ? way_to_enroller(admin_, api_) : nullptr;
    options.shard.auth.rebind = config_.api.enabled ? way_to_rebind(admin_, api_) : nullptr;
    auth_.follow_issuer(admin_, config_.node.data_dir, options.shard.auth,
                        [this](const auto& settings) { gateway_->set_auth_settings(settings); });
    if (auto opened = tls_.open(config_.listeners, now_s(), kept_); !opened) {
        return opened;
    }
    exit_status_ = kExitNotNow;
    for (const std::string& line : without_permissions(config_.listeners)) {
        spdlog::warn("{}", line);
    }
    options.listeners = listener_options(config_, tls_);
    const auto link = [this](io::Loop& loop, auto& events) { return node_->link(loop, events); };
    auto gateway = net::Gateway::open(options, link, make_file_reader);
    if (!gateway) {
        return tl::unexpected(gateway.error());
    }
    gateway_ = std::move(*gateway);
    node_->watch_queues(
        admin_, gateway_->queue_consumers(),
        [this](const std::vector<std::string>& queues) { gateway_->wake_queues(queues); });
    return {};
}

void Hub::activate(const std::shared_ptr<const rules::RuleSet>& set, bool own_files) {
    upkeep_.queues().use(*node_, set, nullptr, own_files);
    offer_to_backups(cluster_.version == 0);
    // Sinks first: a delivery the new rules owe finds its sink.
    sinks_.use(set, reach(own_files));
    router_.activate(set);
    upkeep_.on_rules();
    log_activation(*set);
}

void Hub::try_canary(const std::shared_ptr<const rules::RuleSet>& set, std::uint32_t share) {
    upkeep_.queues().use(*node_, router_.active(), set, cluster_.own_files);
    sinks_.use(router_.active(), reach(cluster_.own_files && !set), set.get());
    router_.try_canary(set, share);
    if (set) {
        spdlog::info("rules: version {:016x} is tried on {} % of the clients", set->version(),
                     share / 100.0);
    }
}

void Hub::offer_to_backups(bool own_rules) {
    node::RuleAndAuditFiles files{{}, config_.node.data_dir + "/audit"};
    if (own_rules) {
        own_rules_.add_to(files, *keys_.ring());
    }
    node_->set_backup_files(files);
}

// What the cluster has decided goes before the directory of this node.
void Hub::take_rules(const control::RuleVersion& version) {
    if (version.version == 0) {
        cluster_ = {};
        activate(own_rules_.take_up(), true);
        rule_watch_.activated(0);
        return;
    }
    const auto sources = api::sources_of(version.files);
    auto set = rules::RuleSet::compile(sources);
    cluster_.fault = set ? "" : rules::to_string(set.error().front());
    if (!set) {
        spdlog::error("rules: version {} of the cluster is refused here: {}", version.version,
                      cluster_.fault);
        return;
    }
    cluster_.version = version.version;
    cluster_.own_files = control::is_from_rules_dir(version);
    own_rules_.set_aside(sources);
    activate(*set, cluster_.own_files);
    rule_watch_.activated(version.version);
}

void Hub::reload_rules(bool always) {
    if (!always && !own_rules_.are_still()) {
        return;
    }
    if (auto set = own_rules_.read_again(always)) {
        activate(set, true);
    }
}

void Hub::reload() {
    refresh_files(true);
    reload_rules(true);
    warn_of_tls();
}

std::string Hub::more_metrics() {
    return router::rule_metrics(router_.statistics()) +
           router::untaken_metric(router_.untaken_recalls()) + standing_metrics(standings()) +
           tracing_->metrics() + alarms_->metrics() + process_metrics(config_.node.data_dir) +
           (sealing_ ? sealing_->metrics() : "") + (kafka_ ? kafka_->metrics() : "") +
           api_->stream_watch().metrics() + campus_->metrics() + sinks_.metrics() +
           upkeep_.metrics() + gateway_->download_metrics();
}

std::vector<Standing> Hub::standings() const {
    std::vector<Standing> all{config_watch_.standing(), sinks_.standing(), keys_.standing()};
    if (!cluster_.fault.empty()) {
        all.push_back({"rules", cluster_.fault,
                       "this node refuses the cluster's version and has the one before it; the log "
                       "says why"});
    } else if (router_.active()) {
        all.push_back(own_rules_.standing());
    }
    for (const std::vector<Standing>& some :
         {upkeep_.queues().standings(), tls_.standings(), auth_.standings(), link_tls_.standings(),
          campus_tls_.standings(), api_tls_.standings(),
          api_ ? api_->standings() : std::vector<Standing>()}) {
        all.insert(all.end(), some.begin(), some.end());
    }
    return all;
}

void Hub::run() {
    leaving_.watch_signals(*node_, *gateway_);
    if (!config_.rules_dir.empty()) {
        rules_timer_.start(kRulesPollMs, kRulesPollMs);
    }
    auth_timer_.start(kAuthPollMs, kAuthPollMs);
    descriptors_.tell_cap();
    sinks_.start();
    gateway_->start();
    files_timer_.start(kFilesPollMs, kFilesPollMs);
    warn_of_tls();
    warn_timer_.start(kTlsWarnMs, kTlsWarnMs);
    sys_.start(*gateway_);
    readiness_.start(directory_, *gateway_, api_.get());
    watch_threads(watchdog_, {*node_, config_.node.core, sinks_, *gateway_, admin_});
    admin_.run();
    notify_service_manager("STOPPING=1");
    stop();
}

// From the outside in: nobody new, what is in flight, then the core, then the loops.
void Hub::stop() {
    leaving_.release_signals();
    if (api_) {
        api_->served().shut_down();
    }
    gateway_->shut_down(kGraceMs);
    upkeep_.stop();
    sinks_.stop();
    leave_and_stop(*node_, config_);
    gateway_->stop();
    kafka_.reset();
    api_.reset();
    clients_.reset();
    upkeep_.close();
    sealing_.reset();
    rule_watch_.detach();
    gateway_.reset();
    sinks_.close();
    node_.reset();
    spdlog::info("stopped");
}

}  // namespace

int serve(const Config& config, const ConfigOptions& options) {
    start_log(config.log.level, config.log.format);
    for (const std::string& line : config.warnings) {
        spdlog::warn("{}", line);
    }
    if (const auto status = join_by_itself(config)) {
        return *status;
    }
    const io::PeriodicTrim periodic_trim;
    Hub hub(config, options);
    if (auto opened = hub.open(); !opened) {
        end_log();
        std::string line = opened.error().message;
        const int status = add_remedy(config, hub.exit_status(), line);
        print_refusal(config.log.format, "causeway: cannot start: " + line);
        // The node's threads may run; nothing was promised to anyone yet.
        std::_Exit(status);
    }
    hub.run();
    return 0;
}

}  // namespace causeway::root
