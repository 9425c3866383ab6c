// Lines of any bytes as requests for one shadow. Each that is taken is merged as a plain model of
// JSON merges it, and whatever a set would say of the result is JSON.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/base/check.h"
#include "core/shadow/reading.h"
#include "core/shadow/texts.h"
#include "core/shadow/tree.h"

namespace causeway::shadow {
namespace {

using Json = nlohmann::json;

Json values_of(std::string_view tree) {
    std::string text;
    append_values(tree, text);
    return Json::parse(text);
}

bool only_removes(const Json& change) {
    return change.is_null() || (change.is_object() && !change.empty() &&
                                std::all_of(change.begin(), change.end(), only_removes));
}

// RFC 7386, except that removing from an object that is not there does not make one.
void patch(Json& state, const Json& change) {
    for (const auto& [key, value] : change.items()) {
        const bool has_object = state.contains(key) && state[key].is_object();
        if (value.is_null()) {
            state.erase(key);
        } else if (!value.is_object()) {
            state[key] = value;
        } else if (has_object) {
            patch(state[key], value);
        } else if (!only_removes(value)) {
            patch(state[key] = Json::object(), value);
        }
    }
}

// Numbers are compared as text, because the library rounds large ones to compare them.
Json missing_from(const Json& reported, const Json& desired) {
    Json delta = Json::object();
    for (const auto& [key, value] : desired.items()) {
        const Json had = reported.value(key, Json());
        if (value.is_object() && had.is_object()) {
            if (const Json inner = missing_from(had, value); !inner.empty()) {
                delta[key] = inner;
            }
        } else if (had.dump() != value.dump()) {
            delta[key] = value;
        }
    }
    return delta;
}

void take(std::string_view request, std::string& state, Json& model) {
    const Document document = read_update(request);
    const Stamp stamp{1, document.token};
    CW_CHECK(request.empty() || Json::accept(as_json_value(request)));
    if (document.status != 0 || !document.change) {
        CW_CHECK(document.status != 0 && Json::accept(rejection(400, document.why, stamp).json));
        return;
    }
    const std::string& change = *document.change;
    CW_CHECK(is_tree(change));
    std::string canonical = R"({"state":)";
    append_values(change, canonical);
    CW_CHECK(read_update(canonical + "}").change == change);

    state = merged(state, change, stamp.time_s);
    patch(model, values_of(change));
    for (const char* part : {"desired", "reported"}) {
        if (model.value(part, Json()).empty()) {
            model.erase(part);
        }
    }
    std::string text;
    append_values(state, text);
    CW_CHECK(is_tree(state) && json_size(state) == text.size() && Json::parse(text) == model);
    CW_CHECK(values_of(delta_of(state)) == missing_from(model.value("reported", Json::object()),
                                                        model.value("desired", Json::object())));
    CW_CHECK(Json::accept(shadow_json({1, true, state}, stamp)));
    CW_CHECK(Json::accept(accepted_json(change, 1, stamp)));
}

}  // namespace
}  // namespace causeway::shadow

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::string_view rest(reinterpret_cast<const char*>(data), size);
    std::string state;
    auto model = nlohmann::json::object();
    while (!rest.empty()) {
        const std::size_t end = std::min(rest.find('\n'), rest.size());
        causeway::shadow::take(rest.substr(0, end), state, model);
        rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    return 0;
}
