// The fields of the JSON objects that rules send to a sink, and their types as far as the rules'
// SQL and tests tell. For `causeway sink schema`. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

enum class FieldType : std::uint8_t {
    kUnknown,
    kBoolean,
    kInteger,
    kNumber,
    kTime,  // milliseconds since the Unix epoch, or RFC 3339
    kText,
    kJson,  // objects, arrays, or values of several types
};

struct SinkField {
    std::string name;
    FieldType type = FieldType::kUnknown;
};

// In the order in which the rules first name them. Disabled rules and error actions count too.
[[nodiscard]] std::vector<SinkField> fields_sent_to(const RuleSet& set, std::string_view sink);

// Effect: each sink for a database gets the names of the fields sent to it as kFieldsSetting.
void note_fields(RuleSetImpl& set);

}  // namespace causeway::rules
