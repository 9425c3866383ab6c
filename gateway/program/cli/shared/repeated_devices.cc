#include "gateway/program/cli/shared/repeated_devices.h"

#include <absl/hash/hash.h>
#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/base/one_line.h"

namespace causeway::root {

std::string RepeatedDevices::note(const std::string& device, std::uint64_t line) {
    const auto json = nlohmann::json::parse(device, nullptr, false);
    const auto text = [&json](const char* key) {
        const auto found = json.find(key);
        return found != json.end() && found->is_string() ? found->get<std::string>() : "";
    };
    const auto repeats = [&](const std::string& what, const std::string& value) {
        const auto [first, is_new] = first_lines_.try_emplace(absl::HashOf(what, value), line);
        return is_new ? std::string()
                      : concat("the ", what, " '", first_words(value, 200), "' is in line ",
                               first->second, " too: give each device its own");
    };
    if (text("name").empty()) {
        return "";
    }
    const std::string fault = repeats("name", text("product") + "/" + text("name"));
    return fault.empty() && !text("client_id").empty() ? repeats("client id", text("client_id"))
                                                       : fault;
}

}  // namespace causeway::root
