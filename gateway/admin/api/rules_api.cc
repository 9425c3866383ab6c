#include "gateway/admin/api/rules_api.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "gateway/admin/api/descriptions_of_rules.h"
#include "gateway/admin/api/documents_api.h"
#include "gateway/admin/api/rule_notes.h"
#include "gateway/admin/api/rules_trial.h"
#include "gateway/apps/apps.h"
#include "gateway/apps/rule_deletions.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {
namespace {

constexpr std::uint64_t kVersionMax = ~std::uint64_t{0} >> 1U;

// The files of {"files": [{"name": …, "text": …}]}; nullopt: something else.
std::optional<std::vector<control::RuleFile>> files_of(const Json& json) {
    const auto found = json.find("files");
    if (found == json.end() || !found->is_array()) {
        return std::nullopt;
    }
    std::vector<control::RuleFile> files;
    for (const Json& file : *found) {
        const bool sound = file.is_object() && file.size() == 2 && file.contains("name") &&
                           file["name"].is_string() && file.contains("text") &&
                           file["text"].is_string();
        if (!sound) {
            return std::nullopt;
        }
        files.push_back({file["name"].get<std::string>(), file["text"].get<std::string>()});
    }
    return files;
}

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

std::size_t bytes_of(const std::vector<control::RuleFile>& files) {
    std::size_t bytes = 0;
    for (const control::RuleFile& file : files) {
        bytes += file.name.size() + file.text.size();
    }
    return bytes;
}

// `bytes`: of what goes with the files.
std::optional<io::HttpResponse> too_large(const std::vector<control::RuleFile>& files,
                                          std::size_t bytes) {
    bytes += bytes_of(files);
    if (bytes <= control::kRuleBytesMax && files.size() <= control::kRuleFilesMax) {
        return std::nullopt;
    }
    return error(413, concat("a version of rules holds at most ", control::kRuleFilesMax,
                             " files and ", control::kRuleBytesMax >> 10U, " KiB, this one ",
                             files.size(), " and ", bytes >> 10U,
                             " KiB; rules_dir has no such limit"));
}

// Empty: a cluster at this level can hold the version.
std::string size_below_level(const control::RuleVersion& rules, std::uint32_t level) {
    const bool fits = rules.files.size() <= control::kEarlierRuleFilesMax &&
                      bytes_of(rules.files) + rules.comment.size() <= control::kEarlierRuleBytesMax;
    return fits || level >= kLevelOfHigherLimits
               ? ""
               : needs_level("a version of more than 64 files or 512 KiB", kLevelOfHigherLimits);
}

// Any other value of the parameter confirms nothing.
bool is_confirmed(const io::HttpRequest& request) {
    const auto value = request.query_value("confirm");
    return value && (value->empty() || *value == "true" || *value == "1");
}

// Precondition: `found` is not empty.
Error error_of_deletions(const RuleDeletions& found) {
    std::string what;
    for (const RuleDeletion& one : found) {
        what += (what.empty() || one.what.empty() ? "" : " and ") + one.what;
    }
    if (!what.empty()) {
        return Error::would_delete(what);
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
        {"GET /v1/rules?limit", kReader, by(this, &RulesApi::list), "List versions of rules",
         "{active!:int versions!:[{}] nodes!:[{}]}"},
        {"PUT /v1/rules?confirm:bool", changes(Area::kRules), use(&RulesApi::put), "Put a version of rules",
         "{active!:int}", "{files!:[File] comment base:int canary:{...}}"},
        {"POST /v1/rules/activate?confirm:bool", changes(Area::kRules), use(&RulesApi::activate),
         "Activate a version of rules", "{active!:int}", "{version!:int}"},
        {"POST /v1/rules/check", kTry, use(&RulesApi::check), "Check rule files",
         "{errors!:[{message!}]}", "{files!:[File]}"},
        {"POST /v1/rules/test", kTry, trial(test_rules), "Try a message", "{rules!:[{}]}", kTrial},
        {"POST /v1/rules/explain", kTry, trial(explain_rules), "Explain rules",
         "{rules:[{rule! verdict! reason outputs:[{}]}]}", kTrial},
        {"POST /v1/rules/replay", kTry, trial(replay_rules), "Replay messages",
         "{messages:int changed:[{message:int topic added:[text] removed:[text]}]}",
         "{files!:[File] messages!:[{...}]}"},
        {"POST /v1/rules/decode", kTry, trial(decode_payload), "Decode a payload", "{payload!:any}",
         "{product! payload! encoding:utf8|base64}"},
        {"GET /v1/rules/metrics?limit", kReader, counted, "Show what rules counted", "{rules!:[{id!}]}"},
        {"GET /v1/rules/{id}/metrics", kReader, counted, "Show what a rule counted", "{id!}"},
    });
    // clang-format on
}

void RulesApi::list(Call& call) {
    lists_.ask(
        std::string(kRuleSetPart), [this, who = call.who, responder = std::move(call.responder)](
                                       const std::vector<Part>& parts) mutable {
            std::map<NodeId, Json> sets;
            for (const Part& part : parts) {
                const Json answer = part.text ? parse_json(*part.text) : Json();
                sets[part.node] = answer.is_object() ? answer.value("set", Json()) : Json();
            }
            node_.view(loop_, [this, who, sets = std::move(sets), responder = std::move(responder)](
                                  const node::ClusterView& view) mutable {
                sets[view.self] = sets[NodeId{}];
                const bool whole = access::may_see_rule_files(who);
                Json answer = json_of(view, sets, whole);
                if (whole && view.model.active_rules == 0 && !answer["evaluated"].is_null()) {
                    add_own_files(who.role == access::Role::kAdmin && who.areas.empty(),
                                  answer["evaluated"]);
                }
                responder.respond(ok(answer));
            });
        });
}

Json RulesApi::json_of(const node::ClusterView& view, std::map<NodeId, Json>& sets,
                       bool whole) const {
    Json versions = Json::array();
    const Canary canary = canary_in(view.model.documents);
    for (const control::RuleVersion& rules : view.model.rules) {
        Json files = Json::array();
        for (const control::RuleFile& file : rules.files) {
            files.push_back(Json{{"name", file.name}});
            if (whole) {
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
    }
    Json nodes = Json::array();
    for (const auto& [id, report] : view.reports) {
        nodes.push_back(
            Json{{"node", id.value()}, {"active", report.rules_active}, {"set", sets[id]}});
    }
    const auto set = evaluated_.active();
    return Json{{"active", view.model.active_rules},
                {"versions", versions},
                {"nodes", nodes},
                {"evaluated", set_of(set.get(), whole)}};
}

// Whoever wrote them may have put a sink's secret there, which operators were never meant to read.
void RulesApi::add_own_files(bool admin, Json& evaluated) const {
    const auto set = evaluated_.active();
    const auto is_http = [](const auto& sink) { return sink.type == rules::ActionKind::kHttp; };
    if (!admin && std::any_of(set->sinks().begin(), set->sinks().end(), is_http)) {
        evaluated["files_withheld"] =
            "the files of rules_dir have HTTP sinks, so only an admin may read them";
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

std::optional<io::HttpResponse> RulesApi::refusal_of(
    const std::vector<control::RuleFile>& files) const {
    const Compiled compiled = compile(sources_of(files));
    // Each node looks for itself when it makes the sinks; this one says it to who asks.
    return compiled.set ? beyond_reach(*compiled.set, evaluated_.reach) : compiled.refusal;
}

void RulesApi::check(Call& call, const Json& body) {
    const auto files = files_of(body);
    if (!files) {
        call.responder.respond(error(400, "files is an array of {name, text}"));
        return;
    }
    if (auto refusal = too_large(*files, 0)) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    node_.view(loop_, [this, sources = sources_of(*files), responder = std::move(call.responder)](
                          const node::ClusterView& view) mutable {
        responder.respond(check_rules(sources, in_force(view), evaluated_.reach));
    });
}

void RulesApi::put(Call& call, const Json& body) {
    auto files = files_of(body);
    const Json comment = body.value("comment", Json(""));
    if (!files || !comment.is_string()) {
        call.responder.respond(error(400, "files is an array of {name, text}, comment a string"));
        return;
    }
    const auto base = number(body, "base", 0, kVersionMax, kVersionMax);
    if (!base) {
        call.responder.respond(error(400, "base is the number of the version that was edited"));
        return;
    }
    std::optional<Canary> canary;
    if (body.contains("canary")) {
        const auto wished = wished_canary(body["canary"]);
        if (!wished) {
            return call.responder.respond(error(400, wished.error().message));
        }
        canary = *wished;
    }
    if (auto refusal = too_large(*files, comment.get_ref<const std::string&>().size())) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    if (auto refusal = refusal_of(*files)) {
        call.responder.respond(std::move(*refusal));
        return;
    }
    control::PutRules command;
    command.rules.files = std::move(*files);
    command.rules.comment = comment.get<std::string>();
    command.rules.at_ms = node_.clock().wall_ms();
    unless_deleting(command.rules.files, is_confirmed(call.request), std::move(call.responder),
                    [this, base = *base, canary, command](io::HttpResponder responder) mutable {
                        put_on(base, std::move(command), canary, std::move(responder));
                    });
}

void RulesApi::unless_deleting(const std::vector<control::RuleFile>& files, bool confirmed,
                               io::HttpResponder responder,
                               absl::AnyInvocable<void(io::HttpResponder)> then) {
    if (confirmed) {
        then(std::move(responder));
        return;
    }
    find_rule_deletions(apps_(), *compile(sources_of(files)).set, evaluated_.active().get(),
                        queues::kCountWithinMs,
                        [responder = std::move(responder),
                         then = std::move(then)](const RuleDeletions& found) mutable {
                            if (found.empty()) {
                                then(std::move(responder));
                            } else {
                                responder.respond(error_of_deletions(found).response());
                            }
                        });
}

void RulesApi::put_on(std::uint64_t base, control::PutRules command, std::optional<Canary> canary,
                      io::HttpResponder responder) {
    node_.view(
        loop_, [this, base, canary, command = std::move(command),
                responder = std::move(responder)](const node::ClusterView& view) mutable {
            if (base != kVersionMax && base != view.model.active_rules) {
                responder.respond(
                    error(409, "version " + std::to_string(view.model.active_rules) +
                                   " has become active meanwhile; make your change to that one"));
                return;
            }
            if (const auto early = size_below_level(command.rules, view.model.level);
                !early.empty()) {
                responder.respond(error(409, early));
                return;
            }
            const auto sources = sources_of(command.rules.files);
            // An older program would refuse such rules, and then lead no set.
            if (const auto novelty = view.model.level < kLevel
                                         ? compile(sources).set->novelty(view.model.level)
                                         : std::nullopt) {
                responder.respond(error(409, rules::to_string(*novelty)));
            } else if (const std::string why =
                           canary ? canary_obstacle(view.model, in_force(view), sources) : "";
                       !why.empty()) {
                responder.respond(error(409, why));
            } else {
                store(view, std::move(command), canary, std::move(responder));
            }
        });
}

void RulesApi::store(const node::ClusterView& view, control::PutRules command,
                     std::optional<Canary> canary, io::HttpResponder responder) {
    const auto& known = view.model.rules;
    const std::uint64_t version = known.empty() ? 1 : known.back().version + 1;
    command.rules.version = version;
    RuleNotes notes = rule_notes(in_force(view), sources_of(command.rules.files));
    notes.emplace_back("files", std::to_string(command.rules.files.size()));
    notes.emplace_back("comment", command.rules.comment);
    if (canary) {
        begin_canary(*canary, view.model, node_.clock().wall_ms());
    }
    node_.propose(loop_, std::move(command),
                  [this, version, canary, notes = std::move(notes),
                   responder = std::move(responder)](const node::Answer& answer) mutable {
                      if (!answer.ok) {
                          responder.respond(error(answer.known ? 409 : 503, answer.message));
                      } else if (canary) {
                          start_canary(*canary, std::move(notes), std::move(responder));
                      } else {
                          activate_version(version, std::move(notes), std::move(responder));
                      }
                  });
}

void RulesApi::start_canary(const Canary& canary, RuleNotes notes, io::HttpResponder responder) {
    const Json told{{"active", canary.base}, {"canary", api::json_of(canary)}};
    notes.emplace_back("version", std::to_string(canary.version));
    notes.emplace_back("canary_percent", told["canary"]["percent"].dump());
    io::HttpResponse done = ok(told);
    done.notes = std::move(notes);
    node_.propose(loop_, put_of(canary), respond_if_agreed(std::move(responder), std::move(done)));
}

void RulesApi::activate(Call& call, const Json& body) {
    const auto version = number(body, "version", 1, kVersionMax, 0);
    if (!version || *version == 0) {
        call.responder.respond(error(400, "version is a number from 1"));
        return;
    }
    node_.view(loop_, [this, version = *version, confirmed = is_confirmed(call.request),
                       responder =
                           std::move(call.responder)](const node::ClusterView& view) mutable {
        const control::RuleVersion* rules = control::find_rules(view.model, version);
        if (rules == nullptr) {
            activate_version(version, {}, std::move(responder));  // which says that it is unknown
        } else if (auto refusal = refusal_of(rules->files)) {
            responder.respond(std::move(*refusal));
        } else {
            RuleNotes notes = rule_notes(in_force(view), sources_of(rules->files));
            unless_deleting(rules->files, confirmed, std::move(responder),
                            std::bind_front(&RulesApi::activate_version, this, version, notes));
        }
    });
}

void RulesApi::activate_version(std::uint64_t version,
                                std::vector<std::pair<std::string, std::string>> notes,
                                io::HttpResponder responder) {
    notes.emplace_back("version", std::to_string(version));
    io::HttpResponse done = ok(Json{{"active", version}});
    done.notes = std::move(notes);
    node_.propose(loop_, control::ActivateRules{version},
                  respond_if_agreed(std::move(responder), std::move(done)));
}

}  // namespace causeway::api
