#include "gateway/admin/rulewatch/canary_keeper.h"

#include <utility>

#include "cluster/members/vitals.h"
#include "cluster/node/node.h"
#include "core/base/concat.h"
#include "gateway/admin/api/rules/rule_changes.h"

namespace causeway::rulewatch {
namespace {

constexpr const char* kCanaryQuestion = "rule-canary";
constexpr std::uint64_t kJudgeEveryMs = 1'000;

}  // namespace

CanaryKeeper::CanaryKeeper(Uses uses)
    : uses_(std::move(uses)), timer_(uses_.loop, [this] { judge(); }) {
    uses_.questions.add(kCanaryQuestion, [this](std::string_view, api::Questions::Reply reply) {
        reply(own_canary_counts(trying_, fault_, uses_.router.canary_counts()));
    });
    uses_.node.watch_level(uses_.loop, [this](std::uint32_t level) { level_ = level; });
    uses_.node.watch_documents(uses_.loop, [this](const node::Node::SharedDocuments& documents) {
        canary_ = api::canary_in(*documents);
        follow();
    });
}

// The way through the core loop lets the documents of the same moment arrive first.
void CanaryKeeper::activated(std::uint64_t version) {
    active_ = version;
    trying_ = 0;  // The router has dropped it.
    loading_ = false;
    follow();
    uses_.node.ping([this, version] {
        uses_.loop.post([this, version] {
            untold_ = version == active_ ? std::optional(version) : untold_;
            tell_node();
        });
    });
}

// Only then may the node lead: the timers of the canary's rules must find them.
void CanaryKeeper::tell_node() {
    if (!loading_ && untold_) {
        uses_.node.rules_active(*untold_);
        untold_.reset();
    }
}

void CanaryKeeper::follow() {
    if (!canary_.runs()) {
        timer_.stop();
    } else if (!timer_.active()) {
        timer_.start(kJudgeEveryMs, kJudgeEveryMs);
    }
    const std::uint64_t wanted = runs() ? canary_.version : 0;
    if (wanted == trying_) {
        return;
    }
    if (std::exchange(trying_, wanted) != 0) {
        uses_.try_canary(nullptr, 0);
    }
    fault_.clear();
    loading_ = wanted != 0;
    tell_node();
    if (wanted != 0) {
        uses_.node.view(uses_.loop, [this, wanted](const node::ClusterView& view) {
            if (trying_ == wanted) {
                load(view.model);
                loading_ = false;
                tell_node();
            }
        });
    }
}

void CanaryKeeper::load(const control::Model& model) {
    const control::RuleVersion* version = control::find_rules(model, trying_);
    if (version == nullptr) {
        fault_ = "the version is no longer kept";
        return;
    }
    if (const auto set = rules::RuleSet::compile(api::sources_of(version->files))) {
        uses_.try_canary(*set, canary_.share);
    } else {
        fault_ = rules::to_string(set.error().front());
    }
}

void CanaryKeeper::judge() {
    if (std::exchange(judging_, true)) {
        return;
    }
    uses_.node.vitals(uses_.loop, [this](const node::Vitals& vitals) {
        const auto group = vitals.groups.find(control::kControlGroup);
        if (group == vitals.groups.end() || group->second.leader != vitals.self ||
            !canary_.runs()) {
            judging_ = false;
        } else if (runs()) {
            uses_.questions.ask_all(
                kCanaryQuestion, "",
                [this, judged = canary_](const std::vector<api::NodeSays>& said) {
                    act(judged, judge_canary(judged, whole_canary_counts(judged.version, said),
                                             uses_.node.clock().wall_ms()));
                });
        } else {
            // This node may only be slow to load its rules, so the control group's word counts.
            uses_.node.view(uses_.loop, [this](const node::ClusterView& view) {
                judging_ = false;
                const api::Canary canary = api::canary_in(view.model.documents);
                const std::uint64_t active = view.model.active_rules;
                if (canary.runs() && canary.base != active) {
                    end(canary, active == canary.version,
                        active == 0 ? "the nodes have returned to their rules_dir"
                                    : "version " + std::to_string(active) + " was activated",
                        nullptr);
                }
            });
        }
    });
}

// The decision to promote is written down first, so that it cannot cross a withdrawal.
void CanaryKeeper::act(const api::Canary& judged, const CanaryVerdict& verdict) {
    const auto done = [this](const api::Canary&, const std::string&) { judging_ = false; };
    const bool undecided = judged.manual || verdict.kind == CanaryVerdict::Kind::kGoOn;
    if (!runs() || judged.revision != canary_.revision || (undecided && !judged.promoting)) {
        judging_ = false;
    } else if (judged.promoting) {
        uses_.node.propose(uses_.loop, api::activation_of(judged.version, judged.base, level_),
                           [this, judged, done](const node::Answer& answer) {
                               if (answer.ok) {
                                   end(judged, true, judged.reason, done);
                               } else {
                                   judging_ = false;
                               }
                           });
    } else if (verdict.kind == CanaryVerdict::Kind::kWithdraw) {
        end(judged, false, verdict.reason, done);
    } else {
        api::Canary decided = judged;
        decided.promoting = true;
        decided.reason = verdict.reason;
        uses_.node.propose(uses_.loop, api::put_of(decided),
                           [this](const node::Answer&) { judging_ = false; });
    }
}

void CanaryKeeper::end(api::Canary canary, bool promoted, std::string reason, Ended done) {
    canary.state = promoted ? "promoted" : "withdrawn";
    canary.promoting = false;
    canary.reason = std::move(reason);
    canary.ended_at_ms = uses_.node.clock().wall_ms();
    std::erase(canary.never_active, promoted ? canary.version : 0);
    uses_.node.propose(uses_.loop, api::put_of(canary),
                       [this, canary, done = std::move(done)](const node::Answer& answer) mutable {
                           if (answer.ok) {
                               uses_.warn("rules: the canary of version " +
                                          std::to_string(canary.version) + " is " + canary.state +
                                          ": " + canary.reason);
                           }
                           if (done) {
                               done(canary, answer.ok ? "" : answer.message);
                           }
                       });
}

void CanaryKeeper::answer(const io::HttpRequest& request, io::HttpResponder responder) {
    const auto meant = api::number_of(request, "version", canary_.version);
    if (request.method == "GET" && !runs()) {
        responder.respond(api::ok(api::json_of(canary_)));
    } else if (request.method == "GET") {
        uses_.questions.ask_all(kCanaryQuestion, "",
                                [this, canary = canary_, responder = std::move(responder)](
                                    const std::vector<api::NodeSays>& said) mutable {
                                    api::Json whole = whole_canary_counts(canary.version, said);
                                    const auto verdict =
                                        judge_canary(canary, whole, uses_.node.clock().wall_ms());
                                    whole.update(api::json_of(canary));
                                    whole["reason"] = verdict.reason;
                                    responder.respond(api::ok(whole));
                                });
    } else if (!meant) {
        responder.respond(api::error(400, "version must be a number"));
    } else if (runs() && *meant != canary_.version) {
        responder.respond(
            api::error(409, concat("version ", canary_.version, " is being tried, and not version ",
                                   *meant, ", so nothing was done; look at the canary again")));
    } else if (!canary_.runs() && !canary_.state.empty()) {
        responder.respond(
            api::error(409, concat("no canary runs; that of version ", canary_.version, " was ",
                                   canary_.state, " already")));
    } else if (canary_.promoting) {
        responder.respond(
            api::error(409, "the canary is being promoted; `causeway rules rollback` undoes that"));
    } else if (!runs()) {
        responder.respond(
            api::error(409, "no canary runs; `causeway rules canary` tells of the last"));
    } else {
        end(canary_, false, "an operator withdrew it",
            [responder = std::move(responder)](const api::Canary& ended,
                                               const std::string& error) mutable {
                responder.respond(error.empty() ? api::ok(api::json_of(ended))
                                                : api::error(503, error));
            });
    }
}

}  // namespace causeway::rulewatch
