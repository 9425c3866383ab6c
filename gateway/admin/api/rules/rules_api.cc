#include "gateway/admin/api/rules/rules_api.h"

#include <algorithm>
#include <utility>

#include "cluster/control/folder_rules.h"
#include "core/base/concat.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/api/rules/descriptions.h"
#include "gateway/admin/api/rules/rule_notes.h"
#include "gateway/admin/api/rules/rules_trial.h"
#include "gateway/apps/apps.h"
#include "gateway/apps/rule_deletions.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "rules/engine/rule_set.h"
#include "rules/engine/set_changes.h"

namespace causeway::api {
namespace {

constexpr std::uint64_t kVersionMax = ~std::uint64_t{0} >> 1U;
constexpr std::size_t kMayDeleteMax = 10'000;
constexpr std::size_t kMayDeleteBytesMax = 512;
constexpr const char* kOnlyForAdmins =
    "the files of rules_dir have HTTP sinks, so only an admin may read them";

// The set this node evaluates; null when it has none.
Json set_of(const rules::RuleSet* set, bool sql) {
    if (set == nullptr) {
        return nullptr;
    }
    Json rules = Json::array();
    for (const rules::RuleInfo& rule : set->rules()) {
        rules.push_back(
            Json{{"id", rule.id}, {"description", rule.description}, {"enabled", rule.enabled}});
        if (sql) {
            rules.back()["sql"] = rule.sql;
        }
        if (rule.state) {
            rules.back()["has_memory"] = true;
        }
    }
    Json decoders = Json::array();
    for (const rules::DecoderInfo& one : set->decoders()) {
        decoders.push_back({{"product", one.product}, {"decoder", one.decoder}});
    }
    return Json{{"hash", hash_text(set)},
                {"rules", rules},
                {"sinks", set->sinks().size()},
                {"decoders", decoders}};
}

// `bytes`: of what goes with the files.
std::optional<io::HttpResponse> too_large(const std::vector<control::RuleFile>& files,
                                          std::size_t bytes) {
    for (const control::RuleFile& file : files) {
        bytes += file.name.size() + file.text.size();
    }
    if (bytes <= control::kRuleBytesMax && files.size() <= control::kRuleFilesMax) {
        return std::nullopt;
    }
    return error(413, concat("a version of rules holds at most ", control::kRuleFilesMax,
                             " files and ", control::kRuleBytesMax >> 10U, " KiB, this one ",
                             files.size(), " and ", bytes >> 10U,
                             " KiB; rules_dir has no such limit"));
}

// Any other value of the parameter confirms nothing.
bool is_confirmed(const io::HttpRequest& request) {
    const auto value = request.query_value("confirm");
    return value && (value->empty() || *value == "true" || *value == "1");
}

Basis basis_in(JsonFields& body) {
    return {body.wide("base", 0, kVersionMax), body.wide("base_canary", 0, kVersionMax)};
}

// Whoever wrote the files of rules_dir may have put such a sink's secret there, which operators
// were never meant to read.
bool has_http_sink(const rules::RuleSet& set) {
    return std::ranges::any_of(
        set.sinks(), [](const auto& sink) { return sink.type == rules::ActionKind::kHttp; });
}

bool is_only_for_admins(const control::RuleVersion& version) {
    if (!control::is_from_rules_dir(version)) {
        return false;
    }
    const auto set = rules::RuleSet::compile(sources_of(version.files));
    return !set || has_http_sink(**set);
}

// Why this node would not take the files: a fault, or a sink that names what it may not. Each node
// looks for itself when it makes the sinks; this one says it to who asks.
std::optional<io::HttpResponse> refusal_of_files(const Compiled& compiled,
                                                 const rules::SinkReach& reach) {
    return compiled.set ? beyond_reach(*compiled.set, reach) : compiled.refusal;
}

// The canary as it has ended by the activation of `active`.
Canary overtaken(Canary canary, std::uint64_t active, std::uint64_t now_ms) {
    canary.state = active == canary.version ? "promoted" : "withdrawn";
    canary.promoting = false;
    canary.reason = concat("version ", active, " was activated");
    canary.ended_at_ms = now_ms;
    std::erase(canary.never_active, active);
    return canary;
}

// Precondition: `found` or `ended` is not empty.
Error error_of_deletions(const RuleDeletions& found, const RuleIds& ended) {
    std::string what;
    for (const RuleDeletion& one : found) {
        what += (what.empty() || one.what.empty() ? "" : " and ") + one.what;
    }
    if (!what.empty() || found.empty()) {
        return Error::would_delete(
            concat(running_rules_text(ended), ended.empty() || what.empty() ? "" : " and ", what));
    }
    return {503, "unavailable",
            concat("nothing was done: a set has no leader, so the hub cannot tell what the "
                   "declaration of ",
                   found.front().name, " would delete; try again, or add ?confirm=true")};
}

}  // namespace

RulesApi::RulesApi(io::Loop& loop, node::Node& node, const EvaluatedRules& evaluated,
                   WholeLists& lists, Routes& routes, std::function<Apps&()> apps)
    : loop_(loop), node_(node), evaluated_(evaluated), lists_(lists), apps_(std::move(apps)) {
    constexpr Right kTry{access::Need::kOperate, Area::kRules};
    const auto use = [this](auto method) { return with_body(std::bind_front(method, this)); };
    const auto trial = [this](auto run) {
        return [this, run](Call& call) {
            call.responder.respond(run(call.request, evaluated_.active()));
        };
    };
    const auto counted = [this](Call& call) {
        lists_.rules(call.names.empty() ? "" : call.names[0], std::move(call.responder));
    };
    constexpr std::string_view kTrial =
        "{message!:{topic! payload:any ...} sql files:[File] all:bool}";
    // clang-format off
    routes.define("File", "{name! text!}");
    routes.describe(kRuleDescriptions);
    routes.add("reference/rule-api.md", {
        {"GET /v1/rules?limit brief:true", kReader, by(this, &RulesApi::list), "List versions of rules",
         "{active!:int canary:int versions!:[{}] nodes!:[{}]}"},
        {"PUT /v1/rules?confirm:bool", changes(Area::kRules), use(&RulesApi::put), "Put a version of rules",
         "{active!:int unchanged:bool folder_version:int}", "{files!:[File] comment base:int base_canary:int may_delete:[text] canary:{...}}"},
        {"POST /v1/rules/activate?confirm:bool", changes(Area::kRules), use(&RulesApi::activate),
         "Activate a version of rules", "{active!:int}", "{version!:int base:int base_canary:int}"},
        {"POST /v1/rules/check", kTry, use(&RulesApi::check), "Check rule files",
         "{errors!:[{message!}]}", "{files!:[File]}"},
        {"POST /v1/rules/test", kTry, trial(test_rules), "Try a message", "{rules!:[{}]}", kTrial},
        {"POST /v1/rules/explain", kTry, trial(explain_rules), "Explain rules",
         "{rules:[{rule! verdict! reason outputs:[{}]}]}", kTrial},
        {"POST /v1/rules/replay", kTry, trial(replay_rules), "Replay messages",
         "{messages:int fired_rules:[text] changed:[{message:int topic added:[text] removed:[text]}]}",
         "{files!:[File] messages!:[{...}]}"},
        {"POST /v1/rules/decode", kTry, trial(decode_payload), "Decode a payload", "{payload!:any}",
         "{product! payload! encoding:utf8|base64}"},
        {"GET /v1/rules/metrics?limit", kReader, counted, "Show what rules counted", "{rules!:[{id!}]}"},
        {"GET /v1/rules/{id}/metrics", kReader, counted, "Show what a rule counted", "{id!}"},
    });
    // clang-format on
}

void RulesApi::list(Call& call) {
    const bool brief = call.request.query_value("brief") == "true";
    lists_.ask(
        std::string(kRuleSetPart),
        [this, brief, who = call.who,
         responder = std::move(call.responder)](const std::vector<Part>& parts) mutable {
            std::map<NodeId, Json> sets;
            for (const Part& part : parts) {
                sets[part.node] = answered_under(part, "set");
            }
            node_.view(loop_, [this, brief, who, sets = std::move(sets),
                               responder = std::move(responder)](
                                  const node::ClusterView& view) mutable {
                sets[view.self] = sets[NodeId{}];
                const bool whole = !brief && access::may_see_rule_files(who);
                const bool admin = who.role == access::Role::kAdmin && who.areas.empty();
                Json answer = json_of(view, sets, whole, admin);
                if (whole && view.model.active_rules == 0 && !answer["evaluated"].is_null()) {
                    add_own_files(admin, answer["evaluated"]);
                }
                if (brief) {
                    answer["versions"] = Json::array();
                    answer.erase("evaluated");
                }
                responder.respond(ok(answer));
            });
        });
}

Json RulesApi::json_of(const node::ClusterView& view, std::map<NodeId, Json>& sets, bool whole,
                       bool admin) const {
    Json evaluated = set_of(evaluated_.active().get(), whole);
    Json versions = Json::array();
    const Canary canary = canary_in(view.model.documents);
    for (const control::RuleVersion& rules : view.model.rules) {
        const bool withheld = whole && !admin && is_only_for_admins(rules);
        Json files = Json::array();
        for (const control::RuleFile& file : rules.files) {
            files.push_back(Json{{"name", file.name}});
            if (whole && !withheld) {
                files.back()["text"] = file.text;
            }
        }
        versions.push_back(Json{{"version", rules.version},
                                {"comment", rules.comment},
                                {"at_ms", rules.at_ms},
                                {"files", files}});
        if (rules.version != view.model.active_rules &&
            std::ranges::count(canary.never_active, rules.version) != 0) {
            versions.back()["only_tried"] = true;
        }
        if (withheld) {
            versions.back()["files_withheld"] = kOnlyForAdmins;
        }
        if (withheld && rules.version == view.model.active_rules && !evaluated.is_null()) {
            evaluated["files_withheld"] = kOnlyForAdmins;
        }
    }
    Json nodes = Json::array();
    for (const auto& [id, report] : view.reports) {
        nodes.push_back(
            Json{{"node", id.value()}, {"active", report.rules_active}, {"set", sets[id]}});
    }
    return Json{{"active", view.model.active_rules},
                {"canary", tried_version(view.model)},
                {"versions", versions},
                {"nodes", nodes},
                {"evaluated", evaluated}};
}

void RulesApi::add_own_files(bool admin, Json& evaluated) const {
    const auto set = evaluated_.folder().set;
    if (!admin && set && has_http_sink(*set)) {
        evaluated["files_withheld"] = kOnlyForAdmins;
        return;
    }
    Json files = Json::array();
    std::size_t bytes = 0;
    for (const rules::SourceFile& file : evaluated_.own_files()) {
        bytes += file.path.size() + file.text.size();
        if (bytes > control::kRuleBytesMax || files.size() == control::kRuleFilesMax) {
            evaluated["files_withheld"] =
                "rules_dir holds more than a version can; edit the files there";
            return;
        }
        files.push_back(Json{{"name", file.path}, {"text", file.text}});
    }
    evaluated["files"] = std::move(files);
}

std::vector<rules::SourceFile> RulesApi::in_force(const node::ClusterView& view) const {
    const control::RuleVersion* active = control::find_rules(view.model, view.model.active_rules);
    return active == nullptr ? evaluated_.own_files() : sources_of(active->files);
}

void RulesApi::check(Call& call, JsonFields& body) {
    const auto files = rule_files_in(body, kJsonValuesMax);
    if (refuse_problem(body, call.responder)) {
        return;
    }
    if (auto refusal = too_large(files, 0)) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    node_.view(loop_, [this, sources = sources_of(files), responder = std::move(call.responder)](
                          const node::ClusterView& view) mutable {
        responder.respond(check_rules(sources, in_force(view), evaluated_.reach));
    });
}

void RulesApi::put(Call& call, JsonFields& body) {
    auto files = rule_files_in(body, kJsonValuesMax);
    std::string comment(body.text("comment"));
    const Basis basis = basis_in(body);
    const auto named = body.texts("may_delete", kMayDeleteMax, kMayDeleteBytesMax);
    const Allowed allowed(named.begin(), named.end());
    std::optional<Canary> canary;
    if (body.names("canary")) {
        canary = wished_canary(body.inner("canary"));
    }
    if (refuse_problem(body, call.responder)) {
        return;
    }
    if (auto refusal = too_large(files, comment.size())) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    const Compiled compiled = compile(sources_of(files), Files::kNew);
    if (auto refusal = refusal_of_files(compiled, evaluated_.reach)) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    Put put{{}, basis, canary};
    put.rules.files = std::move(files);
    put.rules.comment = std::move(comment);
    put.rules.at_ms = node_.clock().wall_ms();
    if (is_confirmed(call.request)) {
        put_on(std::move(put), std::move(call.responder));
        return;
    }
    node_.view(loop_,
               [this, put = std::move(put), wanted = compiled.set, allowed,
                responder = std::move(call.responder)](const node::ClusterView& view) mutable {
                   if (const std::string why = obstacle_to(put, view); !why.empty()) {
                       responder.respond(error(409, why));
                   } else {
                       unless_deleting(view, wanted, allowed, std::move(responder),
                                       std::bind_front(&RulesApi::put_on, this, std::move(put)));
                   }
               });
}

void RulesApi::unless_deleting(const node::ClusterView& view, const Set& wanted,
                               const Allowed& allowed, io::HttpResponder responder, Then then) {
    if (view.model.active_rules != 0) {
        unless_deleting_with(rules_ended_by(*wanted, view.model, {}), wanted, allowed,
                             std::move(responder), std::move(then));
        return;
    }
    lists_.ask(std::string(kFolderPart),
               [this, wanted, allowed, responder = std::move(responder),
                then = std::move(then)](const std::vector<Part>& folders) mutable {
                   unless_deleting_with(rules_ended_by(*wanted, {}, folders), wanted, allowed,
                                        std::move(responder), std::move(then));
               });
}

void RulesApi::unless_deleting_with(RuleIds ended, const Set& wanted, const Allowed& allowed,
                                    io::HttpResponder responder, Then then) {
    std::erase_if(ended, [&](const std::string& id) { return allowed.contains("rule " + id); });
    const auto is_allowed = [allowed](const RuleDeletion& one) {
        const bool is_queue = one.kind == RuleDeletion::Kind::kQueue;
        return allowed.contains((is_queue ? "queue " : "stream ") + one.name);
    };
    find_rule_deletions(apps_(), *wanted, evaluated_.active().get(), queues::kCountWithinMs,
                        [ended, is_allowed, responder = std::move(responder),
                         then = std::move(then)](RuleDeletions found) mutable {
                            std::erase_if(found, is_allowed);
                            if (found.empty() && ended.empty()) {
                                then(std::move(responder));
                            } else {
                                responder.respond(error_of_deletions(found, ended).response());
                            }
                        });
}

std::string RulesApi::obstacle_to(const Put& put, const node::ClusterView& view) const {
    const control::Model& model = view.model;
    const control::RuleVersion* active = control::find_rules(model, model.active_rules);
    const bool same = active != nullptr && same_files(*active, put.rules);
    const auto wanted = same ? std::optional(model.active_rules) : std::nullopt;
    if (std::string why = conflict_with(put.basis, model, wanted); !why.empty()) {
        return why;
    }
    const auto sources = sources_of(put.rules.files);
    // An older program would refuse such rules, and then lead no set.
    if (const auto novelty =
            model.level < kLevel ? compile(sources).set->novelty(model.level) : std::nullopt) {
        return rules::to_string(*novelty);
    }
    if (!put.canary) {
        return {};
    }
    const auto running = in_force(view);
    if (std::string why = canary_obstacle(model, running, sources); !why.empty()) {
        return why;
    }
    if (model.active_rules == 0 && !version_of_folder(running, view)) {
        return "a canary runs beside a version, and rules_dir holds more than a version can; "
               "apply the rules without a canary";
    }
    // The sinks of both versions are made under the same limits.
    if (const Set base = compile(running).set; base && beyond_reach(*base, evaluated_.reach)) {
        return "a sink of the active rules names a file or variable that only rules_dir may name; "
               "apply the rules without a canary";
    }
    return {};
}

void RulesApi::put_on(Put put, io::HttpResponder responder) {
    node_.view(loop_, [this, put = std::move(put),
                       responder = std::move(responder)](node::ClusterView view) mutable {
        if (const std::string why = obstacle_to(put, view); !why.empty()) {
            responder.respond(error(409, why));
            return;
        }
        const control::RuleVersion* active =
            control::find_rules(view.model, view.model.active_rules);
        // Only another version ends a canary. The view may be old, so the log has the last word.
        if (active != nullptr && same_files(*active, put.rules) && tried_version(view.model) == 0) {
            activate_version(activation_of(active->version, put.basis.active, view.model.level), {},
                             Json{{"unchanged", true}}, std::move(responder));
            return;
        }
        if (active == nullptr && view.model.level >= control::kLevelOfFolderRules) {
            const auto files = in_force(view);
            auto folder = version_of_folder(files, view);
            if (folder && (put.canary || (!same_files(*folder, put.rules) &&
                                          !rules::changes_between({}, files).added.empty()))) {
                store_behind(std::move(*folder), std::move(view), std::move(put),
                             std::move(responder));
                return;
            }
        }
        store(view, std::move(put), std::move(responder));
    });
}

void RulesApi::store_behind(control::RuleVersion folder, node::ClusterView view, Put put,
                            io::HttpResponder responder) {
    auto& known = view.model.rules;
    const std::uint64_t version = known.empty() ? 1 : known.back().version + 1;
    folder.version = put.folder_version = version;
    folder.at_ms = put.rules.at_ms;
    known.push_back(folder);
    view.model.active_rules = version;
    const bool is_base = put.canary.has_value();
    const auto command = activation_of(version, put.basis.active, view.model.level);
    Then then = [this, view = std::move(view),
                 put = std::move(put)](io::HttpResponder later) mutable {
        store(view, std::move(put), std::move(later));
    };
    if (is_base) {
        then = [this, command, last = std::move(then)](io::HttpResponder later) mutable {
            propose(command, std::move(later), std::move(last));
        };
    }
    propose(control::PutRules{std::move(folder)}, std::move(responder), std::move(then));
}

void RulesApi::store(const node::ClusterView& view, Put put, io::HttpResponder responder) {
    const auto& known = view.model.rules;
    const std::uint64_t version = known.empty() ? 1 : known.back().version + 1;
    put.rules.version = version;
    RuleNotes notes = rule_notes(in_force(view), sources_of(put.rules.files));
    notes.emplace_back("files", std::to_string(put.rules.files.size()));
    notes.emplace_back("comment", put.rules.comment);
    Json told = Json::object();
    if (put.folder_version != 0) {
        told["folder_version"] = put.folder_version;
    }
    if (!put.canary) {
        const auto command = activation_of(version, put.basis.active, view.model.level);
        propose(control::PutRules{std::move(put.rules)}, std::move(responder),
                std::bind_front(&RulesApi::activate_version, this, command, notes, told));
        return;
    }
    Canary canary = *put.canary;
    begin_canary(canary, view.model, node_.clock().wall_ms());
    told["active"] = canary.base;
    told["canary"] = api::json_of(canary);
    notes.emplace_back("version", std::to_string(version));
    notes.emplace_back("canary_percent", told["canary"]["percent"].dump());
    io::HttpResponse done = ok(told);
    done.notes = std::move(notes);
    propose(control::PutRules{std::move(put.rules)}, std::move(responder),
            [this, canary, done = std::move(done)](io::HttpResponder later) mutable {
                node_.propose(loop_, put_of(canary),
                              respond_if_agreed(std::move(later), std::move(done)));
            });
}

void RulesApi::activate(Call& call, JsonFields& body) {
    const auto version = body.wide("version", 0, kVersionMax - 1);
    if (!version) {
        call.responder.respond(error(400, "version is a number from 1, or 0 for rules_dir"));
        return;
    }
    const Basis basis = basis_in(body);
    if (refuse_problem(body, call.responder)) {
        return;
    }
    node_.view(loop_, [this, version = *version, basis, confirmed = is_confirmed(call.request),
                       responder = std::move(call.responder)](node::ClusterView view) mutable {
        if (const std::string why = conflict_with(basis, view.model, version); !why.empty()) {
            responder.respond(error(409, why));
            return;
        }
        const auto command = activation_of(version, basis.active, view.model.level);
        if (version == 0) {
            return_to_folders(std::move(view), command, confirmed, std::move(responder));
            return;
        }
        const control::RuleVersion* rules = control::find_rules(view.model, version);
        if (rules == nullptr) {  // The control group says that it is unknown.
            activate_version(command, {}, Json::object(), std::move(responder));
            return;
        }
        const auto sources = sources_of(rules->files);
        const Compiled compiled = compile(sources);
        rules::SinkReach reach = evaluated_.reach;
        reach.own_files = control::is_from_rules_dir(*rules);
        if (auto refusal = refusal_of_files(compiled, reach)) {
            responder.respond(std::move(*refusal));
            return;
        }
        Then then = after_noting_canary(
            view.model, version, basis,
            std::bind_front(&RulesApi::activate_version, this, command,
                            rule_notes(in_force(view), sources), Json::object()));
        if (confirmed) {
            then(std::move(responder));
        } else if (tried_version(view.model) == version) {
            // The rules that a canary lacks were confirmed at its start.
            unless_deleting_with({}, compiled.set, {}, std::move(responder), std::move(then));
        } else {
            unless_deleting(view, compiled.set, {}, std::move(responder), std::move(then));
        }
    });
}

RulesApi::Then RulesApi::after_noting_canary(const control::Model& model, std::uint64_t version,
                                             const Basis& basis, Then then) {
    Canary canary = canary_in(model.documents);
    if (canary.runs() && canary.base == version && version != model.active_rules) {
        // Another version has ended it a moment ago, and it must not return with its base. If the
        // proposal is stale, the leader has written that down meanwhile.
        return [this, put = put_of(overtaken(canary, model.active_rules, node_.clock().wall_ms())),
                last = std::move(then)](io::HttpResponder later) mutable {
            node_.propose(loop_, put,
                          [later = std::move(later), next = std::move(last)](
                              const node::Answer&) mutable { next(std::move(later)); });
        };
    }
    if (basis.canary != version || tried_version(model) != version || canary.promoting) {
        return then;
    }
    // The decision to promote is written down first, so that it cannot cross a withdrawal.
    canary.promoting = true;
    canary.reason = "an operator promoted it";
    return [this, put = put_of(canary), last = std::move(then)](io::HttpResponder later) mutable {
        propose(put, std::move(later), std::move(last));
    };
}

// No retention is counted here, because those of a folder wait for a confirmation of their own.
void RulesApi::return_to_folders(node::ClusterView view, control::ActivateRules command,
                                 bool confirmed, io::HttpResponder responder) {
    if (view.model.level < control::kLevelOfFolderRules) {
        responder.respond(
            error(409, needs_level("a return to rules_dir")));
        return;
    }
    lists_.ask(std::string(kRereadFolderPart),
               [this, view = std::move(view), command, confirmed,
                responder = std::move(responder)](const std::vector<Part>& folders) mutable {
                   const RuleIds ended = rules_ended_by_folders(view, folders);
                   if (const std::string why = obstacle_in_folders(folders); !why.empty()) {
                       responder.respond(error(409, why));
                   } else if (!confirmed && !ended.empty()) {
                       responder.respond(error_of_deletions({}, ended).response());
                   } else {
                       activate_version(command, rule_notes(in_force(view), evaluated_.own_files()),
                                        Json::object(), std::move(responder));
                   }
               });
}

void RulesApi::activate_version(control::ActivateRules command, RuleNotes notes, Json told,
                                io::HttpResponder responder) {
    notes.emplace_back("version", std::to_string(command.version));
    told["active"] = command.version;
    io::HttpResponse done = ok(told);
    done.notes = std::move(notes);
    node_.propose(loop_, command, respond_if_agreed(std::move(responder), std::move(done)));
}

void RulesApi::propose(control::Command command, io::HttpResponder responder, Then then) {
    node_.propose(loop_, std::move(command),
                  [responder = std::move(responder),
                   then = std::move(then)](const node::Answer& answer) mutable {
                      if (answer.ok) {
                          then(std::move(responder));
                      } else {
                          responder.respond(error(answer.known ? 409 : 503, answer.message));
                      }
                  });
}

}  // namespace causeway::api
