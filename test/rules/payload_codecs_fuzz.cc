// Fuzzes what devices send in formats other than JSON: each codec decodes the input, and encodes
// what it read. Checks: nothing crashes or hangs.
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "rules/engine/replay.h"

namespace {

namespace rules = causeway::rules;

std::shared_ptr<const rules::RuleSet> make_set() {
    std::string text = R"([
      {"schema": "struct", "type": "struct", "format": "<bH2xq3s?fdQ"},
      {"schema": "lines", "type": "csv", "columns": ["a", "b"], "lines": true},
      {"schema": "avro", "type": "avro", "source": {"type": "record", "name": "A", "fields": [
        {"name": "a", "type": ["null", "A", "int", "double", "bytes", {"type": "map", "values": "A"}]},
        {"name": "b", "type": {"type": "array", "items": {"type": "enum", "name": "E", "symbols": ["x"]}}}]}},
      {"schema": "proto", "type": "protobuf", "source":
       "syntax = 'proto3'; message A { enum E { X = 0; } A a = 1; map<int32, A> m = 2; repeated E e = 3; string s = 4; }"},)";
    for (const char* format :
         {"cbor", "msgpack", "csv", "sparkplug", "struct", "lines", "avro", "proto"}) {
        text.append(R"({"id": ")").append(format).append(R"(", "sql": "SELECT decode(payload, ')");
        text.append(format).append("') AS v, encode(v, '").append(format);
        text.append(R"(') AS e FROM 't'", "actions": [{"queue": {"name": "q"}}]},)");
    }
    const rules::SourceFile file{"f", text + "]"};
    const auto set = rules::RuleSet::compile({&file, 1});
    CW_CHECK(set.has_value());
    return *set;
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const auto set = make_set();
    rules::CapturedMessage message;
    message.topic = "t";
    message.payload.assign(data, data + size);
    rules::Replay(set).run(message, 1);
    return 0;
}
