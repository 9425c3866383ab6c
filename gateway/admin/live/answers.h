// Reading what other nodes answer, which may be of any version. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/json_body.h"

namespace causeway::live {

using api::compact_json;
using api::Json;
using api::text_under;

// These read a member of `object`. They return null or 0 if it is missing or of another type.
[[nodiscard]] const Json& member(const Json& object, const std::string& name);
[[nodiscard]] std::uint64_t count_in(const Json& object, const std::string& name);
[[nodiscard]] double real_in(const Json& object, const std::string& name);

struct Answers {
    explicit Answers(const std::vector<api::NodeSays>& said);

    Json by_node = Json::object();
    std::vector<std::string> missing;  // silent, or too old for the question
};

}  // namespace causeway::live
