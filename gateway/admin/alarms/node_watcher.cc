#include "gateway/admin/alarms/node_watcher.h"

#include <algorithm>
#include <utility>

#include "cluster/members/problems.h"
#include "cluster/node/node.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/devices/server/gateway.h"

namespace causeway::alarms {
namespace {

// With very many queues, surveys become rarer instead of dearer.
constexpr std::uint64_t kQueuesPerMs = 10;

}  // namespace

NodeWatcher::NodeWatcher(const Parts& parts, const Options& options, Sources sources, Seen seen)
    : parts_(parts),
      options_(options),
      sources_(std::move(sources)),
      seen_(std::move(seen)),
      refusals_at_(parts.loop.now_ms()) {
    facts_.node = parts.questions.node_name();
}

void NodeWatcher::look(const std::vector<std::string>& watched) {
    if (!std::exchange(asked_.gateway, true)) {
        ask_gateway();
    }
    if (parts_.loop.now_ms() >= next_survey_at_ && !std::exchange(asked_.queues, true)) {
        ask_queues(watched);
    }
    if (!std::exchange(asked_.sinks, true)) {
        sources_.sinks([this](std::vector<SinkState> sinks) {
            asked_.sinks = false;
            facts_.sinks = std::move(sinks);
        });
    }
    if (!std::exchange(asked_.core, true)) {
        parts_.node.vitals(parts_.loop, [this](const node::Vitals& vitals) { take(vitals); });
    }
}

void NodeWatcher::ask_gateway() {
    parts_.gateway.status(parts_.loop, [this](const net::ShardStatus& status) {
        asked_.gateway = false;
        const std::uint64_t all = status.sessions.connects_refused + status.refused_full +
                                  status.refused_address + status.tls_failed + status.proxy_failed +
                                  status.websocket_refused;
        const MonoMs now = parts_.loop.now_ms();
        facts_.refusals_per_minute =
            (all - refusals_) * 60'000 / std::max(now - refusals_at_, options_.interval_ms);
        refusals_ = all;
        refusals_at_ = now;
    });
}

void NodeWatcher::ask_queues(const std::vector<std::string>& watched) {
    state::AlarmSurvey wanted;
    wanted.queue_thresholds = {options_.backlog_age_ms, options_.queue_full_percent, 1, 1};
    // An alarm stays raised down to three quarters of its threshold.
    wanted.inbox_threshold_percent = options_.inbox_full_percent - options_.inbox_full_percent / 4;
    wanted.sink_dead_letter_queues = sources_.sink_dead_letters();
    for (const std::string& queue : watched) {
        wanted.figures_by_reported_queue.try_emplace(queue);
    }
    parts_.node.survey_queues(
        parts_.loop, wanted,
        [this](const state::AlarmSurvey& survey, const std::vector<GroupId>& sets) {
            asked_.queues = false;
            next_survey_at_ = parts_.loop.now_ms() + survey.scanned_queue_count / kQueuesPerMs;
            facts_.queues = survey.figures_by_reported_queue;
            facts_.outboxes_full_percent = survey.outboxes_full_percent;
            facts_.streams_full_percent = survey.streams_full_percent;
            facts_.inboxes_full_percent = survey.inboxes_full_percent;
            facts_.sets = survey.sets;
            facts_.stopped_jobs = survey.stop_reason_by_job;
            way_ages_.judge(facts_.sets, parts_.loop.now_ms());
            surveyed_.clear();
            for (const GroupId set : sets) {
                surveyed_.push_back(set.value());
            }
        });
}

void NodeWatcher::ask_growth() {
    parts_.node.stored_view(parts_.loop, [this](const node::ClusterView& view) {
        asked_.growth = false;
        GrowthFacts& known = facts_.growth;
        known.advance(node::growth_progress_of(view.model, view.reports), parts_.loop.now_ms());
        facts_.survival = node::survival_of(view);
        known.failed_tries = view.model.growth.failed_tries;
        known.advice = node::advise_growth(view.model, view.reports, view.hot_load);
    });
}

void NodeWatcher::take(const node::Vitals& vitals) {
    asked_.core = false;
    const wal::WriterStatus& before = facts_.vitals.wal_status;
    const std::uint64_t syncs = vitals.wal_status.syncs - before.syncs;
    facts_.mean_sync_ms =
        syncs == 0 ? 0 : (vitals.wal_status.sync_us - before.sync_us) / syncs / 1000;
    facts_.vitals = vitals;
    facts_.wall_s = static_cast<std::int64_t>(parts_.node.clock().wall_ms() / 1000);
    facts_.files = sources_.files();
    facts_.suspended_rules = sources_.suspended_rules();
    facts_.failing_rules = sources_.failing_rules(parts_.node.clock().wall_ms());
    facts_.campus = sources_.campus ? sources_.campus() : CampusState{};
    const bool in_charge = vitals.groups.at(control::kControlGroup).leader == vitals.self;
    if (sources_.streams) {
        facts_.streams = sources_.streams(in_charge);
    }
    if (sources_.usage) {
        facts_.usage = sources_.usage(in_charge);
    }
    if (!in_charge) {
        facts_.growth = {};
        facts_.survival = {};
    } else if (!std::exchange(asked_.growth, true)) {
        ask_growth();
    }
    Sight sight{findings_of(facts_, options_), surveyed_};
    for (const auto& [set, figures] : facts_.sets) {
        if (!figures.losses.empty()) {
            sight.losses[set] = figures.losses;
        }
    }
    seen_(vitals, std::move(sight));
}

}  // namespace causeway::alarms
