// What counts as wrong: figures of one node go in, and findings come out. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/members/vitals.h"
#include "cluster/placement/zones.h"
#include "core/state/table/queue_survey.h"
#include "gateway/admin/alarms/alarm.h"
#include "gateway/admin/alarms/growth_facts.h"
#include "gateway/admin/alarms/options.h"
#include "gateway/admin/alarms/sources.h"

namespace causeway::alarms {

struct Facts {
    std::string node;
    std::int64_t wall_s = 0;
    node::Vitals vitals;
    // mean_sync_ms and refusals_per_minute cover the time since the previous check.
    std::uint64_t mean_sync_ms = 0;
    std::uint64_t refusals_per_minute = 0;
    std::vector<FilesState> files;
    std::vector<std::string> suspended_rules;
    std::map<std::string, std::uint32_t> failing_rules;
    std::vector<SinkState> sinks;
    std::map<std::string, state::QueueAlarmFigures> queues;
    std::map<std::string, std::uint64_t> outboxes_full_percent;
    std::map<std::string, std::uint64_t> inboxes_full_percent;
    state::AlarmFiguresBySet sets;
    std::map<std::string, std::string> stopped_jobs;
    StreamsState streams;
    std::map<std::uint64_t, std::uint64_t> streams_full_percent;  // of the sets that are led here
    UsageState usage;  // known only to the control group's leader
    GrowthFacts growth;
    placement::FailureTolerance survival;  // known only to the control group's leader
    CampusState campus;
};

[[nodiscard]] std::vector<Finding> findings_of(const Facts& facts, const Options& options);
// Effect: the findings of full streams, which the leaders of sets make, name the largest owner.
void name_owners(const UsageState& usage, std::vector<Finding>& findings);
// Effect: if there are losses, adds the one finding that stands for them all.
void find_losses(const LossesBySet& sets, std::vector<Finding>& findings);
// The second in which the losses began, read from the cause of the finding of find_losses(). It
// stays the same until an operator clears the losses.
[[nodiscard]] std::string_view begin_of_losses(std::string_view cause);

// In the cause of the alarm `disk`, the size of the disk in MiB follows these words.
inline constexpr const char* kBeforeDiskSize = " Its size is ";

}  // namespace causeway::alarms
