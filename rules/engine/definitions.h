// What the files of a rule set define for its SQL: lookup tables, schemas, and the decoders of
// products. Internal to rules/engine. Immutable once the files are read, and shared by the
// programs. Source: docs/formats/rule-file.md.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/json_text.h"
#include "rules/engine/rule_set.h"
#include "rules/engine/validation/json_schema.h"
#include "rules/engine/value.h"

namespace causeway::rules {

class FileReader;

class Definitions {
public:
    using Table = std::map<std::string_view, Value>;

    // The key that makes the object a definition: "table", "schema" or "product"; else empty.
    [[nodiscard]] static std::string_view kind_of(const JsonNode& object);
    // Effect: adds a definition, or reports its faults. Precondition: products follow all schemas.
    void read(const FileReader& file, const JsonNode& object);

    // These lookups return null for an unknown name.
    [[nodiscard]] const Table* table(std::string_view name) const;
    [[nodiscard]] const Codec* schema(std::string_view name) const;
    [[nodiscard]] const JsonSchema* json_schema(std::string_view name) const;
    [[nodiscard]] const Codec* decoder_of(std::string_view product) const;
    [[nodiscard]] const std::vector<DecoderInfo>& decoders() const { return decoder_infos_; }
    [[nodiscard]] const std::vector<Diagnostic>& warnings() const { return warnings_; }

private:
    static constexpr std::size_t kTableBytesMax = std::size_t{64} << 20;

    void read_table(const FileReader& file, const JsonNode& object);
    void read_schema(const FileReader& file, const JsonNode& object);
    void read_product(const FileReader& file, const JsonNode& object);

    Arena values_{kTableBytesMax};
    std::map<std::string, Table, std::less<>> tables_;
    std::map<std::string, std::unique_ptr<const Codec>, std::less<>> schemas_;
    std::map<std::string, const Codec*, std::less<>> decoders_;
    std::vector<DecoderInfo> decoder_infos_;
    std::map<std::string, JsonSchema, std::less<>> json_schemas_;
    std::vector<Diagnostic> warnings_;
};

// A built-in codec, or a schema of `definitions`, which may be null. Null: the format is unknown.
[[nodiscard]] const Codec* find_codec(const Definitions* definitions, std::string_view format);
// Whether decode() and encode() know the format, and what to say if they do not.
[[nodiscard]] bool is_format(const Definitions* definitions, std::string_view format);
[[nodiscard]] std::string unknown_format_text(std::string_view format);

}  // namespace causeway::rules
