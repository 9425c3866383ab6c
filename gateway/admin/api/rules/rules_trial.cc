#include "gateway/admin/api/rules/rules_trial.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/json_string.h"
#include "gateway/admin/api/rules/canary.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "rules/engine/capture.h"
#include "rules/engine/check.h"
#include "rules/engine/explain.h"
#include "rules/engine/replay.h"
#include "rules/engine/run_tests.h"
#include "rules/engine/set_changes.h"
#include "rules/runner/sink_budget.h"

namespace causeway::api {
namespace {

// A rule file's own limit, and what stands around the message here.
constexpr std::size_t kDepthMax = 66;
// The search for possible loops is quadratic, and here it runs on the API's loop.
constexpr std::size_t kLoopPairsMax = 250'000;

// How deep the text nests at most: asked before anything recurses over it.
std::size_t depth_of(std::string_view json) {
    std::size_t deepest = 0;
    std::size_t depth = 0;
    bool quoted = false;
    for (std::size_t i = 0; i < json.size(); ++i) {
        const char c = json[i];
        if (quoted && c == '\\') {
            ++i;
        } else if (c == '"') {
            quoted = !quoted;
        } else if (!quoted && (c == '[' || c == '{')) {
            deepest = std::max(deepest, ++depth);
        } else if (!quoted && (c == ']' || c == '}') && depth > 0) {
            --depth;
        }
    }
    return deepest;
}

// Takes the value of a member of the object out of its text, where 0 remains; nullopt: there is
// none. What is no JSON stays none.
std::optional<std::string> take_out(std::string& json, std::string_view member) {
    constexpr std::string_view kBlanks = " \t\r\n";
    std::size_t depth = 0;
    std::optional<std::size_t> begin;  // of the value
    for (std::size_t at = 0; at < json.size();) {
        const char c = json[at];
        if (begin && depth == 1 && (c == ',' || c == '}')) {
            std::string value = json.substr(*begin, at - *begin);
            json.replace(*begin, value.size(), "0");
            return value;
        }
        if (c == '"') {
            const std::size_t end = behind_string(json, at);
            const std::size_t colon = std::min(json.find_first_not_of(kBlanks, end), json.size());
            const bool key = depth == 1 && !begin && colon < json.size() && json[colon] == ':';
            if (key && std::string_view(json).substr(at + 1, end - at - 2) == member) {
                begin = colon + 1;
            }
            at = key ? colon + 1 : end;
            continue;
        }
        depth += c == '{' || c == '[' ? 1 : 0;
        depth -= (c == '}' || c == ']') && depth > 0 ? 1 : 0;
        ++at;
    }
    return std::nullopt;
}

Json diagnostic_json(const rules::Diagnostic& one) {
    return {
        {"file", one.file}, {"line", one.line}, {"column", one.column}, {"message", one.message}};
}

Json diagnostics_json(const std::vector<rules::Diagnostic>& list) {
    Json all = Json::array();
    for (const rules::Diagnostic& one : list) {
        all.push_back(diagnostic_json(one));
    }
    return all;
}

io::HttpResponse refuse_rules(const std::string& text,
                              const std::vector<rules::Diagnostic>& faults) {
    return ok({{"error", text}, {"code", "invalid"}, {"errors", diagnostics_json(faults)}}, 422);
}

std::vector<rules::Diagnostic> reach_faults(const rules::RuleSet& set,
                                            const rules::SinkReach& reach) {
    std::vector<rules::Diagnostic> faults;
    rules::SinkBudget budget(reach);
    for (std::size_t i = 0; i < set.sinks().size() && faults.size() < rules::kDiagnosticsMax; ++i) {
        if (const Result<> fits = budget.admit(set.sinks()[i]); !fits) {
            faults.emplace_back(set.sink_places()[i]).message =
                "sink " + set.sinks()[i].id + ": " + fits.error().message;
            break;
        }
        if (const auto good = rules::within(reach, set.sinks()[i]); !good) {
            faults.emplace_back(set.sink_places()[i]).message =
                "sink " + set.sinks()[i].id + ": " + good.error().message;
        }
    }
    return faults;
}

constexpr std::string_view kSqlBefore =
    R"({"id":"sql","sql_version":2,"actions":[{"queue":{"name":"output"}}],"sql":)";

// A place in the JSON text around the SQL -> that in the SQL itself.
rules::Diagnostic place_in_sql(std::string_view sql, const rules::Diagnostic& fault) {
    std::size_t at = kSqlBefore.size() + 2;  // behind the quote; columns count from 1
    std::uint32_t line = 1;
    std::uint32_t here = 1;
    for (const char c : sql) {
        const bool begins = (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
        if (begins && at >= fault.column) {
            break;
        }
        const bool ascii = static_cast<unsigned char>(c) < 0x80U;
        at += ascii ? Json(std::string(1, c)).dump().size() - 2 : (begins ? 1 : 0);
        line += c == '\n' ? 1 : 0;
        here = c == '\n' ? 1 : here + (begins ? 1 : 0);
    }
    return {"sql", line, here, fault.message};
}

Compiled compile_sql(const std::string& sql) {
    const std::string quoted = compact_json(Json(sql));
    const rules::SourceFile file{"sql", std::string(kSqlBefore) + quoted + "}"};
    auto set = rules::RuleSet::compile_new({&file, 1});
    if (set) {
        return {std::move(*set), {}};
    }
    const rules::Diagnostic first = place_in_sql(sql, set.error().front());
    return {nullptr, refuse_rules(rules::to_string(first), {first})};
}

// The rules that the body names, or else the active ones. A body with a problem is refused.
Compiled chosen(JsonFields& body, const std::shared_ptr<const rules::RuleSet>& active) {
    const std::string sql(body.text("sql"));
    std::vector<rules::SourceFile> files;
    if (body.names("files")) {
        files = sources_of(rule_files_in(body, control::kRuleFilesMax));
    }
    if (body.failed()) {
        return {nullptr, error(400, body.problem())};
    }
    if (body.names("sql")) {
        return compile_sql(sql);
    }
    if (body.names("files")) {
        return compile(files, Files::kNew);
    }
    return active ? Compiled{active, {}}
                  : Compiled{nullptr, error(412, "no rules are active: give sql or files")};
}

struct Trial {
    std::shared_ptr<const rules::RuleSet> set;
    rules::CapturedMessage message;
    bool all = false;  // also of the rules that the topic does not reach
};

tl::expected<Trial, io::HttpResponse> read_trial(
    const io::HttpRequest& request, const std::shared_ptr<const rules::RuleSet>& active) {
    if (depth_of(request.body) > kDepthMax) {  // before anything recurses
        return tl::unexpected(error(400, "the message is nested deeper than 64"));
    }
    // As it stands: a number of a payload may be beyond what this JSON holds.
    std::string rest = request.body;
    const auto given = take_out(rest, "message");
    JsonBody read(rest, {"message", "sql", "files", "all"});
    JsonFields& body = read.fields();
    const bool all = body.flag("all");
    if (body.failed()) {
        return tl::unexpected(error(400, body.problem()));
    }
    if (!given || (body.names("sql") && body.names("files"))) {
        return tl::unexpected(
            error(400, "message is required; give sql or files, or neither for the active set"));
    }
    auto message = rules::read_captured("message", 1, *given);
    if (!message) {
        return tl::unexpected(error(400, rules::to_string(message.error())));
    }
    const Compiled compiled = chosen(body, active);
    if (!compiled.set) {
        return tl::unexpected(compiled.refusal);
    }
    return Trial{compiled.set, std::move(*message),
                 all || compiled.set->rules().size() == 1};
}

std::vector<rules::Explanation> explained(const Trial& trial) {
    rules::ViewParts parts;
    Random random(1);
    const rules::EvalContext context{.now_ms = trial.message.now_ms, .random = random};
    return rules::explain(*trial.set, rules::view_of(trial.message, parts), context, !trial.all);
}

Json verdicts(const Trial& trial) {
    Json all = Json::array();
    for (const rules::Explanation& one : explained(trial)) {
        all.push_back(Json{
            {"rule", one.rule}, {"verdict", rules::name(one.verdict)}, {"reason", one.reason}});
    }
    return all;
}

}  // namespace

std::vector<control::RuleFile> rule_files_in(JsonFields& body, std::size_t max) {
    body.require("files");
    const std::size_t count = body.list("files", 0, max).size();
    std::vector<control::RuleFile> files;
    while (files.size() < count && !body.failed()) {
        JsonFields file = body.item("files", files.size());
        file.only({"name", "text"});
        file.require("name");
        file.require("text");
        files.push_back({std::string(file.text("name")), std::string(file.text("text"))});
    }
    return files;
}

Compiled compile(std::span<const rules::SourceFile> files, Files origin) {
    auto set =
        origin == Files::kNew ? rules::RuleSet::compile_new(files) : rules::RuleSet::compile(files);
    if (set) {
        return {std::move(*set), {}};
    }
    std::string faults;
    for (const rules::Diagnostic& diagnostic : set.error()) {
        faults += (faults.empty() ? "" : "; ") + rules::to_string(diagnostic);
    }
    return {nullptr, refuse_rules(faults, set.error())};
}

io::HttpResponse test_rules(const io::HttpRequest& request,
                            const std::shared_ptr<const rules::RuleSet>& active) {
    const auto trial = read_trial(request, active);
    if (!trial) {
        return trial.error();
    }
    rules::Replay replay(trial->set, true);
    const rules::Evaluation& evaluation = replay.run(trial->message, 1);
    bool fired = false;
    for (const rules::RuleCounters& count : replay.counters()) {
        fired = fired || count.passed + count.failed != 0;
    }
    const Json why = verdicts(*trial);
    // The lines are JSON as it is sent; reading them here would round their numbers.
    std::string made[2];  // outputs, failures
    const std::vector<std::string> lines = replay.lines();
    for (std::size_t i = 0; i < lines.size(); ++i) {
        std::string& list = made[i < evaluation.outputs.size() ? 0 : 1];
        list += (list.empty() ? "" : ",") + lines[i];
    }
    const std::string head = fired
                                 ? "{\"outputs\":[" + made[0] + "],\"failures\":[" + made[1] + "]"
                                 : R"({"error":"no rule fires for this message","code":"no_match")";
    return json_answer(head + ",\"rules\":" + compact_json(why) + "}", fired ? 200 : 412);
}

io::HttpResponse explain_rules(const io::HttpRequest& request,
                               const std::shared_ptr<const rules::RuleSet>& active) {
    const auto trial = read_trial(request, active);
    if (!trial) {
        return trial.error();
    }
    return json_answer("{\"rules\":" + rules::to_json(explained(*trial)) + "}");
}

io::HttpResponse replay_rules(const io::HttpRequest& request,
                              const std::shared_ptr<const rules::RuleSet>& active) {
    constexpr std::size_t kMessagesMax = 1'000;
    constexpr std::size_t kToldBytesMax = 1U << 20;
    std::string rest = request.body;
    const Json messages = parse_json(take_out(rest, "messages").value_or(""));
    JsonBody read(rest, {"files", "messages"});
    JsonFields& body = read.fields();
    if (body.failed()) {
        return error(400, body.problem());
    }
    if (!body.names("files") || !messages.is_array() || messages.size() > kMessagesMax) {
        return error(400, "give files, and messages: an array of up to 1000 as in a capture");
    }
    const Compiled files = chosen(body, active);
    if (!files.set) {
        return files.refusal;
    }
    rules::Comparison comparison(active ? active : compile({}).set, files.set, true);
    Json changed = Json::array();
    std::size_t bytes = 0;
    std::uint32_t done = 0;
    for (; done < messages.size() && bytes < kToldBytesMax; ++done) {
        const auto message =
            rules::read_captured("messages", done + 1, compact_json(messages[done]));
        if (!message) {
            return error(400, rules::to_string(message.error()));
        }
        const rules::LineDifference lines = comparison.run(*message, done + 1);
        if (comparison.exhausted()) {
            break;
        }
        if (!lines.removed.empty() || !lines.added.empty()) {
            changed.push_back({{"message", done + 1},
                               {"topic", message->topic},
                               {"removed", lines.removed},
                               {"added", lines.added}});
            bytes += compact_json(changed.back()).size();
        }
    }
    return ok({{"messages", done}, {"changed", changed}, {"fired_rules", comparison.fired_rules()}});
}

io::HttpResponse decode_payload(const io::HttpRequest& request,
                                const std::shared_ptr<const rules::RuleSet>& active) {
    JsonBody read(request.body, {"product", "payload", "encoding"});
    JsonFields& body = read.fields();
    body.require("product");
    const std::string product(body.text("product"));
    const std::string payload = payload_of(body);
    if (body.failed()) {
        return error(400, body.problem());
    }
    const auto json = rules::decoded_payload(*(active ? active : compile({}).set),
                                             product, payload);
    if (!json) {
        return error(422, json.error());
    }
    return json_answer("{\"payload\":" + *json + "}");
}

std::optional<io::HttpResponse> beyond_reach(const rules::RuleSet& set,
                                             const rules::SinkReach& reach) {
    const auto faults = reach_faults(set, reach);
    return faults.empty() ? std::nullopt
                          : std::optional(refuse_rules(faults.front().message, faults));
}

io::HttpResponse check_rules(std::span<const rules::SourceFile> files,
                             std::span<const rules::SourceFile> in_force,
                             const rules::SinkReach& reach) {
    const auto set = rules::RuleSet::compile_new(files);
    Json answer{{"errors", diagnostics_json(set ? reach_faults(**set, reach) : set.error())}};
    if (!answer["errors"].empty()) {
        return ok(answer);
    }
    answer["hints"] = Json::array();
    for (const rules::Hint& hint : rules::check(**set, kLoopPairsMax).hints) {
        answer["hints"].emplace_back(diagnostic_json(hint.diagnostic))["kind"] =
            rules::name(hint.kind);
    }
    Json tests = parse_json(rules::to_json(rules::run_tests(**set)));
    answer["tests"] = tests.is_object() ? std::move(tests) : Json();
    const rules::SetChanges changes = rules::changes_between(in_force, files);
    answer["changes"] = {
        {"added", changes.added}, {"changed", changes.changed}, {"removed", changes.removed}};
    return ok(answer);
}

}  // namespace causeway::api
