// Backfills as the API reads and shows them, and which rules can have one. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/streaming/cursor.h"
#include "gateway/http/json_body.h"
#include "rules/engine/rule_set.h"

namespace causeway::rulewatch {

struct BackfillWish {
    streaming::cursor::Job job;
    std::optional<std::uint32_t> partition;
    streaming::Offset from = 0;
    streaming::Offset to = 0;
};

// The error of backfill_wish() and of backfill_version() is the HTTP response to send.
[[nodiscard]] tl::expected<BackfillWish, io::HttpResponse> backfill_wish(api::JsonFields& body);
// The fingerprint of the job's rule in `active`, which may be null.
[[nodiscard]] tl::expected<std::uint64_t, io::HttpResponse> backfill_version(
    const streaming::cursor::Job& job, const rules::RuleSet* active);

[[nodiscard]] std::string backfill_id(GroupId set, std::uint64_t number);
[[nodiscard]] api::Json backfill_json(GroupId set, const streaming::cursor::Job& job,
                                      const rules::RuleSet* active);
[[nodiscard]] io::HttpResponse backfill_refusal(streaming::Fault fault);

}  // namespace causeway::rulewatch
