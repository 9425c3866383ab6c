#include "gateway/program/cli/devices/enrolment_secrets.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <utility>

#include "gateway/admin/api/documents/secrets.h"
#include "gateway/program/cli/shared/api_json.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

// The lines of one request, by their numbers from 1.
struct SecretLines {
    std::string text;
    std::map<std::uint64_t, Json> absent;   // what to print for each; null: it has its own secret
    std::map<std::uint64_t, bool> present;  // whether it would have got a secret
};

// Returns an empty text if the line names no device. The hub then says what is wrong with it.
std::string key_in_line(const Json& device) {
    const auto is_text = [&device](const char* name) {
        return device.contains(name) && device[name].is_string();
    };
    return is_text("product") && is_text("name")
               ? device.value("product", "") + "/" + device.value("name", "")
               : "";
}

// An import's answer does not say which of its lines were new, so each device is looked up first.
// The error is the answer to a look-up that has failed.
tl::expected<SecretLines, HttpAnswer> lines_with_secrets(HttpClient& client, const std::string& api,
                                                         const std::string& lines) {
    SecretLines made;
    std::istringstream in(lines);
    std::uint64_t number = 0;
    for (std::string line; std::getline(in, line); made.text.append(line).append("\n")) {
        ++number;
        const Json device = Json::parse(line, nullptr, false);
        const std::string key = key_in_line(device);
        if (key.empty()) {
            continue;
        }
        const bool needs_one = !device.contains("enrolment_secret");
        HttpAnswer found = client.request("GET", device_url(api, key));
        if (found.status == 200) {
            made.present[number] = needs_one;
        } else if (found.status != 404 && found.status != 400) {
            return tl::unexpected(std::move(found));
        } else if (Json& printed = made.absent[number]; needs_one) {
            const std::string secret = api::new_secret();
            printed = {{"key", key}, {"enrolment_secret", secret}};
            // The rest of the line stays as it was written, for the hub to judge.
            line.insert(line.find('{') + 1, R"("enrolment_secret":")" + secret + "\",");
        }
    }
    return made;
}

}  // namespace

HttpAnswer import_with_enrolment_secrets(HttpClient& client, const std::string& api,
                                         const std::string& url, const std::string& lines) {
    auto sent = lines_with_secrets(client, api, lines);
    if (!sent) {
        return sent.error();
    }
    HttpAnswer answer = client.request("POST", url, sent->text);
    Json told = Json::parse(answer.body, nullptr, false);
    if (answer.status != 200 || !told.is_object()) {
        return answer;
    }
    for (const Json& failure : told.value("failures", Json::array())) {
        sent->absent.erase(failure.value("line", std::uint64_t{0}));
        sent->present.erase(failure.value("line", std::uint64_t{0}));
    }
    if (told.value("created", std::size_t{0}) != sent->absent.size()) {
        answer.error =
            "Somebody else has added or deleted these devices meanwhile, so their secrets are not "
            "shown: causeway device enrolment-secret PRODUCT/DEVICE makes others";
        return answer;
    }
    Json& secrets = told["secrets"] = Json::array();
    for (const auto& [number, printed] : sent->absent) {
        if (!printed.is_null()) {
            secrets.push_back(printed);
        }
    }
    told["kept"] = std::ranges::count_if(sent->present, [](const auto& one) { return one.second; });
    answer.body = told.dump();
    return answer;
}

}  // namespace causeway::root
