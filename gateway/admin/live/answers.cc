#include "gateway/admin/live/answers.h"

#include <utility>

namespace causeway::live {

const Json& member(const Json& object, const std::string& name) {
    static const Json none;
    const auto found = object.find(name);
    return found == object.end() ? none : *found;
}

std::uint64_t count_in(const Json& object, const std::string& name) {
    const Json& value = member(object, name);
    return value.is_number_integer() ? value.get<std::uint64_t>() : 0;
}

double real_in(const Json& object, const std::string& name) {
    const Json& value = member(object, name);
    return value.is_number() ? value.get<double>() : 0;
}

Answers::Answers(const std::vector<api::NodeSays>& said) {
    for (const api::NodeSays& one : said) {
        Json json = api::parse_json(one.text.value_or(""));
        if (json.is_object() && !json.empty()) {
            by_node[one.node] = std::move(json);
        } else {
            missing.push_back(one.node);
        }
    }
}

}  // namespace causeway::live
