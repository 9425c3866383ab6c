// The payload as JSON, parsed at most once per message and only when a rule looks inside. Internal
// to rules/engine; hides simdjson. One per Evaluator; its memory is reused.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "rules/engine/value.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

// Effect: goes on from `value` along the path. A range of an array shares its elements.
[[nodiscard]] Value walk(Value value, std::span<const sql::Segment> path);

class Document {
public:
    // Larger payloads count as not JSON; of deeper ones all but the value that is too deep is read.
    Document(std::size_t bytes_max, std::size_t depth_max);
    ~Document();
    Document(const Document&) = delete;
    Document& operator=(const Document&) = delete;

    // Effect: forgets the last payload; nothing is parsed yet. `payload` must live as long as it is
    // asked about.
    void set(std::string_view payload);

    // Effect: parses if that has not been done. The flaws that mend_json() knows are passed over.
    [[nodiscard]] bool is_json();
    // The payload has been parsed, and had such a flaw.
    [[nodiscard]] bool was_mended() const;
    // Why the members of a payload that begins like JSON cannot be read; empty for any other.
    // Precondition: not is_json().
    [[nodiscard]] const std::string& flaw();

    // The value at `path` of the payload (undefined when there is none). Of a repeated key, the
    // last value counts, here and in decode(). What it holds is in `arena` or lives until set();
    // nullopt: the value is `too_deep`, or the arena is full. Precondition: is_json().
    [[nodiscard]] std::optional<Value> at(std::span<const sql::Segment> path, Arena& arena,
                                          bool& too_deep);

    // Effect: parses any text into `arena`. `ok` tells whether it was JSON. nullopt: the arena is
    // full.
    [[nodiscard]] std::optional<Value> decode(std::string_view text, Arena& arena, bool& ok);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace causeway::rules
