#include "test/sim/history/shadow_check.h"

#include <algorithm>

#include "core/base/concat.h"

namespace causeway::sim {
namespace {

class ShadowJudge {
public:
    explicit ShadowJudge(const ShadowHistory& history) : history_(history) {}

    std::vector<std::string> judge() {
        std::map<std::string, std::vector<Placed>> shadows;
        for (std::size_t id = 0; id < history_.requests.size(); ++id) {
            place(id, shadows[history_.requests[id].shadow]);
        }
        for (auto& [name, placed] : shadows) {
            std::ranges::stable_sort(placed, {}, &Placed::rank);
            replay(placed);
        }
        for (const auto& [name, command] : history_.commands) {
            check_outcome(concat(name.second, " of ", name.first), command);
            check_request(concat(name.second, " of ", name.first), command);
        }
        for (const ShadowHistory::Job& job : history_.jobs) {
            check_job(job);
        }
        for (const std::string& topic : history_.forged) {
            demand(false, "forged: a device's message came on ", topic);
        }
        return std::move(violations_);
    }

private:
    using Request = ShadowHistory::Request;
    // What changes nothing stands behind the change that has made its version.
    struct Placed {
        std::size_t id = 0;
        bool changes = false;
        std::uint64_t rank = 0;
    };

    static bool is_open(const std::string& state) {
        return state == "pending" || state == "running";
    }

    bool demand(bool holds, const auto&... text) {
        if (!holds) {
            violations_.push_back(concat(text...));
        }
        return holds;
    }

    void place(std::size_t id, std::vector<Placed>& placed) {
        const Request& request = history_.requests[id];
        if (request.answers.empty()) {
            demand(!request.is_owed, "shadow lost: request ", id, " has no answer");
            return;
        }
        demand(request.answers.size() == 1, "shadow twice: request ", id, " has two answers");
        demand(!request.is_refused, "shadow refused: request ", id, " was performed");
        const ShadowHistory::Answer& answer = request.answers.front();
        const bool changes = answer.status == 200 && request.kind != Request::Kind::kGet;
        placed.push_back({id, changes, 2 * answer.version + (changes ? 0 : 1)});
    }

    // It ends at the first violation, of which the others would only follow.
    void replay(const std::vector<Placed>& placed) {
        std::uint64_t version = 0;
        std::uint64_t last_call = 0;  // of those with a lower rank
        std::uint64_t last_call_here = 0;
        std::uint64_t rank = 0;
        bool exists = false;
        ShadowHistory::Values values;
        for (const Placed& one : placed) {
            const Request& request = history_.requests[one.id];
            const ShadowHistory::Answer& answer = request.answers.front();
            last_call = std::exchange(rank, one.rank) == one.rank ? last_call : last_call_here;
            last_call_here = std::max(last_call_here, request.call);
            const bool misses = !exists && request.kind != Request::Kind::kUpdate;
            const bool differs = request.expected.value_or(version) != version;
            const std::string what = concat("request ", one.id, " for ", request.shadow, " got ",
                                            answer.status, " and version ", answer.version);
            if (!demand(answer.version == version + (one.changes ? 1 : 0), "shadow version: ", what,
                        " behind version ", version) ||
                !demand((answer.status == 404) == misses, "shadow state: ", what) ||
                !demand(misses || (answer.status == 409) == differs, "shadow condition: ", what) ||
                !demand(one.changes || answer.values == values, "shadow state: ", what) ||
                !demand(last_call <= request.done, "shadow order: ", what)) {
                return;
            }
            version = answer.version;
            if (one.changes && request.kind == Request::Kind::kUpdate) {
                exists = true;
                values.erase(request.removes);
                values[request.writes] = one.id;
            } else if (one.changes) {
                exists = false;
                values.clear();
            }
        }
    }

    void check_outcome(const std::string& name, const ShadowHistory::Command& command) {
        const ShadowHistory::Sighting* end = nullptr;  // the first that anybody had
        for (const ShadowHistory::Sighting& one : command.sightings) {
            end = !is_open(one.state) && (end == nullptr || one.done < end->done) ? &one : end;
        }
        if (end == nullptr) {
            demand(!command.reply_was_taken, "command outcome: ", name, " has none after a reply");
            return;
        }
        for (const ShadowHistory::Sighting& one : command.sightings) {
            demand(is_open(one.state) ? one.call <= end->done
                                      : one.state == end->state && one.result == end->result,
                   "command outcome: ", name, " is ", one.state, " after ", end->state);
        }
        // A job's command times out once its device has taken the request, even over a dead link.
        const bool may_have_it =
            !command.replies.empty() || (command.is_of_job && command.is_watched);
        const bool has_cause = end->state == "expired" ||
                               (end->state == "timed_out" && may_have_it) ||
                               (end->state == "cancelled" && command.cancel_was_asked) ||
                               command.replies.contains({end->state, end->result});
        demand(has_cause, "command outcome: nobody has made ", name, " ", end->state);
        demand(command.sent_to <= end->done, "command retained: ", name, " was sent after its end");
    }

    void check_request(const std::string& name, const ShadowHistory::Command& command) {
        demand(command.is_retained == is_open(command.state), "command retained: ", name,
               command.is_retained ? " still is as " : " is not as ", command.state);
        demand(!command.came_after_stop, "command stopped: ", name, " has arrived");
        if (command.state.empty()) {
            demand(!command.is_acknowledged && !command.was_delivered, "command lost: ", name);
        } else if (command.is_watched) {
            demand(is_open(command.state) ? command.was_delivered : command.end_was_delivered,
                   "command lost: the device has not heard that ", name, " is ", command.state);
        }
    }

    void check_job(const ShadowHistory::Job& job) {
        ShadowHistory::Values counted;
        for (const auto& [device, state] : job.states) {
            ++counted[state];
            const auto found = history_.commands.find({device, job.id});
            const std::string command = found == history_.commands.end() ? "" : found->second.state;
            if (command.empty()) {
                // A stage before the last makes a command only for a device that asks.
                const bool was_cancelled = job.cancel_was_asked || device == job.stranger;
                demand(state == "expired" || (state == "cancelled" && was_cancelled),
                       "job passed: ", device, " is ", state, " in ", job.id, " without a command");
            } else {
                demand(state == command, "job counts: ", device, " is ", state, " in ", job.id,
                       ", and its command is ", command);
            }
        }
        demand(job.reports.back().counts == counted && job.states.size() == job.devices.size(),
               "job counts: those of ", job.id, " are not those of its devices");
        for (const ShadowHistory::Report& report : job.reports) {
            std::uint64_t all = 0;
            std::uint64_t passed = 0;
            for (const auto& [state, count] : report.counts) {
                all += count;
                passed +=
                    state == "queued" || state == "expired" || state == "cancelled" ? 0 : count;
            }
            demand(all == job.devices.size() && passed <= (all * report.stage_percent + 99) / 100,
                   "job counts: ", job.id, " has passed ", passed, " of ", all, " in a stage of ",
                   report.stage_percent, " %");
        }
    }

    const ShadowHistory& history_;
    std::vector<std::string> violations_;
};

}  // namespace

std::vector<std::string> check_shadows(const ShadowHistory& history) {
    return ShadowJudge(history).judge();
}

}  // namespace causeway::sim
