// A JSON Schema of a rule set (draft 7), which valijson runs on the values of SQL. Internal to
// rules/engine; hides valijson. Immutable once it is read, and shared by all threads. Source:
// docs/rules/validation.md and docs/decisions/0089-validation.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "rules/engine/json_text.h"
#include "rules/engine/rule_set.h"
#include "rules/engine/value.h"

namespace valijson {
class Schema;
}

namespace causeway::rules {

class FileReader;
class Machine;

class JsonSchema {
public:
    // Effect: reports to `file` all that is wrong with `source`; such a schema must not be used.
    // Its numbers lie in `constants`. What it accepts but does not check joins `warnings`.
    JsonSchema(const FileReader& file, const JsonNode& source, Arena& constants,
               std::vector<Diagnostic>& warnings);
    ~JsonSchema();
    JsonSchema(const JsonSchema&) = delete;
    JsonSchema& operator=(const JsonSchema&) = delete;

    // Returns whether the value matches. If it does not, and `why` is not null, that gets the place
    // and the demand, such as "/temp must be at most 125". The machine pays for the work, and the
    // result means nothing if it has failed.
    [[nodiscard]] bool matches(Machine& machine, const Value& value, std::string* why) const;

private:
    std::unique_ptr<valijson::Schema> schema_;
};

}  // namespace causeway::rules
