// POST /v1/rules/test, /explain and /check: what rules would do, without doing it
// (docs/reference/rule-api.md). Inside this module.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "cluster/control/model.h"
#include "core/io/http_message.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"
#include "rules/engine/rule_set.h"
#include "rules/runner/reach.h"

namespace causeway::api {

// The files of {"files": [{"name": …, "text": …}]}. What is wrong becomes the problem of `body`.
[[nodiscard]] std::vector<control::RuleFile> rule_files_in(JsonFields& body, std::size_t max);

// The body of a request to /v1/rules; or the answer that refuses it.
struct Compiled {
    std::shared_ptr<const rules::RuleSet> set;
    io::HttpResponse refusal;  // when there is no set
};
// New files are held to more than stored ones: see RuleSet::compile_new().
enum class Files : std::uint8_t { kStored, kNew };
// The answer is 422 with every fault on a line.
Compiled compile(std::span<const rules::SourceFile> files, Files origin = Files::kStored);

// Effect: evaluates the request's message by its `sql`, its `files`, or, with neither, by `active`
// (null: there are no rules). 200 with outputs; 412 when no rule fires; 400 and 422 when something
// cannot be read.
io::HttpResponse test_rules(const io::HttpRequest& request,
                            const std::shared_ptr<const rules::RuleSet>& active);

// Effect: the same, but answers 200 with each rule's verdict and the values of its expressions.
io::HttpResponse explain_rules(const io::HttpRequest& request,
                               const std::shared_ptr<const rules::RuleSet>& active);

// The 422 for sinks that name what they may not; nothing: there are none.
std::optional<io::HttpResponse> beyond_reach(const rules::RuleSet& set,
                                             const rules::SinkReach& reach);

// 200 with the errors of the files, or else their hints, their tests and what they would change.
io::HttpResponse check_rules(std::span<const rules::SourceFile> files,
                             std::span<const rules::SourceFile> in_force,
                             const rules::SinkReach& reach);

// Which of some messages rule files would route differently than the active rules.
io::HttpResponse replay_rules(const io::HttpRequest& request,
                              const std::shared_ptr<const rules::RuleSet>& active);
// A payload as the decoder of a product reads it.
io::HttpResponse decode_payload(const io::HttpRequest& request,
                                const std::shared_ptr<const rules::RuleSet>& active);

}  // namespace causeway::api
