#include "gateway/admin/api/rules_api.h"

#include <algorithm>
#include <utility>

#include "gateway/admin/api/json_body.h"
#include "gateway/admin/api/rule_notes.h"
#include "gateway/admin/api/rules_trial.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {
namespace {

constexpr std::uint64_t kVersionMax = ~std::uint64_t{0} >> 1U;

// The files of {"files": [{"name": …, "text": …}]}; nullopt: something else.
std::optional<std::vector<control::RuleFile>> files_of(const Json& json) {
    const auto found = json.find("files");
    if (found == json.end() || !found->is_array() || found->size() > control::kRuleFilesMax) {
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

std::vector<rules::SourceFile> sources_of(const std::vector<control::RuleFile>& files) {
    std::vector<rules::SourceFile> sources;
    for (const control::RuleFile& file : files) {
        sources.push_back(rules::SourceFile{file.name, file.text});
    }
    return sources;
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

// `bytes`: of what goes with the files.
std::optional<io::HttpResponse> too_large(const std::vector<control::RuleFile>& files,
                                          std::size_t bytes) {
    for (const control::RuleFile& file : files) {
        bytes += file.name.size() + file.text.size();
    }
    if (bytes <= control::kRuleBytesMax) {
        return std::nullopt;
    }
    return error(413, "a version of rules holds at most " +
                          std::to_string(control::kRuleBytesMax >> 10U) + " KiB, this one " +
                          std::to_string(bytes >> 10U) + " KiB; rules_dir has no such limit");
}

}  // namespace

void RulesApi::handle(const io::HttpRequest& request, io::HttpResponder responder,
                      const access::Principal& who) {
    constexpr std::string_view kMetrics = "/metrics";
    std::string_view path = request.path;
    path.remove_prefix(std::string_view("/v1/rules").size());
    const bool get = request.method == "GET";
    const bool post = request.method == "POST";
    if (path.empty() && get) {
        list(who, std::move(responder));
    } else if (path.empty() && request.method == "PUT") {
        put(request, std::move(responder));
    } else if (path == "/activate" && post) {
        activate(request, std::move(responder));
    } else if (path == "/test" && post) {
        responder.respond(test_rules(request, evaluated_.active()));
    } else if (path == "/explain" && post) {
        responder.respond(explain_rules(request, evaluated_.active()));
    } else if (path == "/replay" && post) {
        responder.respond(replay_rules(request, evaluated_.active()));
    } else if (path == "/decode" && post) {
        responder.respond(decode_payload(request, evaluated_.active()));
    } else if (path == "/check" && post) {
        check(request, std::move(responder));
    } else if (path.ends_with(kMetrics) && get) {
        path.remove_suffix(kMetrics.size());
        lists_.rules(std::string(path.substr(path.empty() ? 0 : 1)), std::move(responder));
    } else {
        constexpr std::string_view kUse =
            "use GET or PUT /v1/rules, POST /v1/rules/activate, /check, /decode, /explain, /replay "
            "or /test, "
            "GET /v1/rules/canary, /failures, /state, /metrics or /v1/rules/{id}/metrics";
        const bool posted = path == "/activate" || path == "/test" || path == "/explain" ||
                            path == "/check" || path == "/replay" || path == "/decode";
        const std::string_view allow = path.empty()               ? "GET, PUT"
                                       : posted                   ? "POST"
                                       : path.ends_with(kMetrics) ? "GET"
                                                                  : "";
        responder.respond(allow.empty() ? error(404, kUse) : not_allowed(request, allow, kUse));
    }
}

void RulesApi::list(const access::Principal& who, io::HttpResponder responder) {
    lists_.ask(std::string(kRuleSetPart), [this, who, responder = std::move(responder)](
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
    for (const control::RuleVersion& one : view.model.rules) {
        if (one.version == view.model.active_rules) {
            return sources_of(one.files);
        }
    }
    return evaluated_.own_files();
}

std::optional<io::HttpResponse> RulesApi::refusal_of(
    const std::vector<control::RuleFile>& files) const {
    const Compiled compiled = compile(sources_of(files));
    // Each node looks for itself when it makes the sinks; this one says it to who asks.
    return compiled.set ? beyond_reach(*compiled.set, evaluated_.reach) : compiled.refusal;
}

void RulesApi::check(const io::HttpRequest& request, io::HttpResponder responder) {
    const auto body = parse_body(request, {"files"});
    const auto files = body ? files_of(*body) : std::nullopt;
    if (!files) {
        responder.respond(body ? error(400, "files is an array of {name, text}") : body.error());
        return;
    }
    if (auto refusal = too_large(*files, 0)) {
        responder.respond(std::move(*refusal));
        return;
    }
    node_.view(loop_, [this, sources = sources_of(*files),
                       responder = std::move(responder)](const node::ClusterView& view) mutable {
        responder.respond(check_rules(sources, in_force(view), evaluated_.reach));
    });
}

void RulesApi::put(const io::HttpRequest& request, io::HttpResponder responder) {
    const auto body = parse_body(request, {"files", "comment", "base", "canary"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    auto files = files_of(*body);
    const Json comment = body->value("comment", Json(""));
    if (!files || !comment.is_string()) {
        responder.respond(error(400, "files is an array of {name, text}, comment a string"));
        return;
    }
    const auto base = number(*body, "base", 0, kVersionMax, kVersionMax);
    if (!base) {
        responder.respond(error(400, "base is the number of the version that was edited"));
        return;
    }
    std::optional<Canary> canary;
    if (body->contains("canary")) {
        const auto wished = wished_canary((*body)["canary"]);
        if (!wished) {
            return responder.respond(error(400, wished.error().message));
        }
        canary = *wished;
    }
    if (auto refusal = too_large(*files, comment.get_ref<const std::string&>().size())) {
        responder.respond(std::move(*refusal));
        return;
    }
    if (auto refusal = refusal_of(*files)) {
        responder.respond(std::move(*refusal));
        return;
    }
    control::PutRules command;
    command.rules.files = std::move(*files);
    command.rules.comment = comment.get<std::string>();
    command.rules.at_ms = node_.clock().wall_ms();
    node_.view(loop_, [this, base = *base, canary, command = std::move(command),
                       responder = std::move(responder)](const node::ClusterView& view) mutable {
        if (base != kVersionMax && base != view.model.active_rules) {
            responder.respond(
                error(409, "version " + std::to_string(view.model.active_rules) +
                               " has become active meanwhile; make your change to that one"));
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
    node_.propose(loop_, put_of(canary),
                  [told, notes = std::move(notes),
                   responder = std::move(responder)](const node::Answer& answer) mutable {
                      io::HttpResponse response =
                          answer.ok ? ok(told) : error(answer.known ? 409 : 503, answer.message);
                      response.notes = std::move(notes);
                      responder.respond(std::move(response));
                  });
}

void RulesApi::activate(const io::HttpRequest& request, io::HttpResponder responder) {
    const auto body = parse_body(request, {"version"});
    if (!body) {
        responder.respond(body.error());
        return;
    }
    const auto version = number(*body, "version", 1, kVersionMax, 0);
    if (!version || *version == 0) {
        responder.respond(error(400, "version is a number from 1"));
        return;
    }
    node_.view(loop_, [this, version = *version,
                       responder = std::move(responder)](const node::ClusterView& view) mutable {
        const auto& known = view.model.rules;
        const auto rules = std::find_if(
            known.begin(), known.end(),
            [version](const control::RuleVersion& one) { return one.version == version; });
        auto refusal = rules == known.end() ? std::nullopt : refusal_of(rules->files);
        if (refusal) {
            responder.respond(std::move(*refusal));
        } else {
            // One that is unknown is told so.
            activate_version(version,
                             rules == known.end()
                                 ? RuleNotes()
                                 : rule_notes(in_force(view), sources_of(rules->files)),
                             std::move(responder));
        }
    });
}

void RulesApi::activate_version(std::uint64_t version,
                                std::vector<std::pair<std::string, std::string>> notes,
                                io::HttpResponder responder) {
    notes.emplace_back("version", std::to_string(version));
    node_.propose(loop_, control::ActivateRules{version},
                  [version, notes = std::move(notes),
                   responder = std::move(responder)](const node::Answer& answer) mutable {
                      io::HttpResponse response =
                          answer.ok ? ok(Json{{"active", version}})
                                    : error(answer.known ? 409 : 503, answer.message);
                      response.notes = std::move(notes);
                      responder.respond(std::move(response));
                  });
}

}  // namespace causeway::api
