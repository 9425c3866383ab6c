#include "gateway/queues/client/document.h"

#include <type_traits>

#include <nlohmann/json.hpp>

namespace causeway::queues {
namespace {

using Json = nlohmann::json;

// Calls visit(key, member pointer).
void members(const Endpoint&, auto visit) {
    visit("url", &Endpoint::url);
    visit("secret", &Endpoint::secret);
    visit("headers", &Endpoint::headers);
    visit("format", &Endpoint::format);
    visit("timeout_s", &Endpoint::timeout_s);
    visit("max_in_flight", &Endpoint::max_in_flight);
}
void members(const Document&, auto visit) {
    visit("owner", &Document::owner);
    visit("rights", &Document::rights);
    visit("description", &Document::description);
    visit("labels", &Document::labels);
    visit("wait_s", &Document::wait_s);
    visit("deduplicate_by_content", &Document::deduplicate_by_content);
    visit("push", &Document::push);
    visit("check", &Document::check);
    visit("topic", &Document::topic);
    visit("sqs", &Document::sqs);
}

template <typename Member>
constexpr bool kIsEndpoint = std::is_same_v<Member, decltype(&Document::push)>;

template <typename T>
Json write_members(const T& value) {
    const T defaults;
    Json json = Json::object();
    members(value, [&](const char* key, auto member) {
        if (value.*member == defaults.*member) {
            return;
        }
        if constexpr (kIsEndpoint<decltype(member)>) {
            json[key] = write_members(*(value.*member));
        } else {
            json[key] = value.*member;
        }
    });
    return json;
}

template <typename T>
void read_members(const Json& json, T& value) {
    members(value, [&](const char* key, auto member) {
        const auto found = json.find(key);
        if (found == json.end()) {
            return;
        }
        if constexpr (kIsEndpoint<decltype(member)>) {
            read_members(*found, (value.*member).emplace());
        } else {
            found->get_to(value.*member);
        }
    });
}

}  // namespace

bool Document::allows(std::string_view principal, std::uint8_t right) const {
    const auto granted = [&](std::string_view to) {
        const auto found = rights.find(to);
        return found != rights.end() && (found->second & (right | kMayManage)) != 0;
    };
    return !principal.empty() && (principal == owner || granted(principal) || granted("*"));
}

std::string to_text(const Document& document) {
    const Json json = write_members(document);
    return json.empty() ? std::string() : json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Document document_of(std::string_view text) {
    Document document;
    try {
        if (!text.empty()) {
            read_members(Json::parse(text), document);
        }
    } catch (const Json::exception&) {
        return {};
    }
    return document;
}

}  // namespace causeway::queues
