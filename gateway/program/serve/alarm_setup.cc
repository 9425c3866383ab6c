#include "gateway/program/serve/alarm_setup.h"

#include <string>
#include <utility>

#include <spdlog/spdlog.h>

namespace causeway::root {
namespace {

std::vector<alarms::SinkState> sink_states(const Sinks& own,
                                           const std::vector<rules::SinkHealth>& sinks) {
    std::vector<alarms::SinkState> states;
    for (const rules::SinkHealth& sink : sinks) {
        if (sink.configured && own.paused(sink.sink)) {
            continue;  // Its deliveries are meant to wait.
        }
        std::string trouble;
        if (!sink.configured && sink.oldest_age_ms != 0) {
            trouble = "the rules have no such sink, or it cannot be made";
        } else if (sink.failing) {
            // The receiver's address follows, which is not for all who may see alarms.
            const std::string& error = sink.last_public_error;
            trouble = error.empty() ? "the log says why" : error.substr(0, error.find("; "));
            if (sink.given_up_percent != 0) {
                trouble += "; " + std::to_string(sink.given_up_percent) + " % were given up lately";
            }
        }
        states.push_back({sink.sink, std::move(trouble), sink.oldest_age_ms});
    }
    return states;
}

std::vector<alarms::TrustEnd> ends_for_alarms(const std::vector<certs::TrustEnd>& ends) {
    std::vector<alarms::TrustEnd> all;
    all.reserve(ends.size());
    for (const certs::TrustEnd& one : ends) {
        all.push_back({one.ca, one.ends_s, one.late_from_s, one.locks_out});
    }
    return all;
}

}  // namespace

std::unique_ptr<alarms::Alarms> open_alarms(const alarms::Parts& parts,
                                            const alarms::Options& options, AlarmSources of) {
    const router::RulesRouter& router = of.router;
    alarms::Sources sources;
    sources.files = [standings = std::move(of.standings)] {
        std::vector<alarms::FilesState> states;
        for (const Standing& one : standings()) {
            // The fault has paths, which are not for everybody who may see alarms.
            states.push_back({one.part, one.fault.empty() ? "" : one.effect, one.ends_s,
                              ends_for_alarms(one.authorities), ends_for_alarms(one.lists)});
        }
        return states;
    };
    sources.suspended_rules = [&router] { return router.suspended(); };
    sources.failing_rules = [&router](std::uint64_t wall_ms) { return router.failing(wall_ms); };
    sources.sink_dead_letters = [&router] {
        std::vector<std::string> queues;
        if (const auto set = router.active()) {
            for (const rules::SinkConfig& sink : set->sinks()) {
                queues.push_back(sink.dead_letter);
            }
        }
        return queues;
    };
    sources.sinks = [&sinks = of.sinks](alarms::Sources::TakeSinks take) {
        sinks.health([&sinks, take = std::move(take)](const std::vector<rules::SinkHealth>& all) {
            take(sink_states(sinks, all));
        });
    };
    sources.streams = [&server = of.server](bool in_charge) {
        return server ? server->stream_watch().look(in_charge) : alarms::StreamsState{};
    };
    sources.usage = [&upkeep = of.upkeep](bool in_charge) {
        return upkeep.look_at_usage(in_charge);
    };
    sources.campus = [&status = of.campus.status()] {
        const campus::Heartbeat& own = status.own;
        const bool paired = own.role == campus::Role::kFirst || own.role == campus::Role::kSecond;
        return alarms::CampusState{
            status.other_name, paired ? own.progress.lag_ms : 0,
            own.progress.obstacle.empty() ? status.other.progress.obstacle : own.progress.obstacle,
            own.role == campus::Role::kSealed};
    };
    return std::make_unique<alarms::Alarms>(
        parts, options, std::move(sources), [](bool raised, const std::string& line) {
            spdlog::log(raised ? spdlog::level::warn : spdlog::level::info, "{}", line);
        });
}

}  // namespace causeway::root
