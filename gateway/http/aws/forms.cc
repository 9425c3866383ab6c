#include "gateway/http/aws/forms.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/base/digits.h"

namespace causeway::sqs {
namespace {

constexpr std::string_view kTargetPrefix = "AmazonSQS.";
constexpr std::ptrdiff_t kNameDotsMax = 7;

// The Query form repeats an item under a name of its own, where JSON has a list or a map.
struct Plural {
    std::string_view all;
    std::string_view one;
    const char* key = nullptr;  // of a map's item
};
constexpr std::array<Plural, 18> kPlurals{{
    {"Attributes", "Attribute", "Name"},
    {"MessageAttributes", "MessageAttribute", "Name"},
    {"MessageSystemAttributes", "MessageSystemAttribute", "Name"},
    {"Tags", "Tag", "Key"},
    {"AWSAccountIds", "AWSAccountId"},
    {"Actions", "ActionName"},
    {"AttributeNames", "AttributeName"},
    {"Entries", "ChangeMessageVisibilityBatchRequestEntry"},
    {"Entries", "DeleteMessageBatchRequestEntry"},
    {"Entries", "SendMessageBatchRequestEntry"},
    {"Failed", "BatchResultErrorEntry"},
    {"MessageAttributeNames", "MessageAttributeName"},
    {"MessageSystemAttributeNames", "MessageSystemAttributeName"},
    {"Messages", "Message"},
    {"QueueUrls", "QueueUrl"},
    {"queueUrls", "QueueUrl"},
    {"Results", "ListMessageMoveTasksResultEntry"},
    {"TagKeys", "TagKey"},
}};

const Plural* plural_of(std::string_view name) {
    const auto* found = std::find_if(
        kPlurals.begin(), kPlurals.end(),
        [name](const Plural& plural) { return plural.one == name || plural.all == name; });
    return found == kPlurals.end() ? nullptr : found;
}

// "A.1.B=x" becomes {"A": {"1": {"B": "x"}}}.
Or<void> plant(std::string_view query, Json& tree) {
    auto pairs = pairs_of(query);
    if (!pairs) {
        return refuse(kMalformed, "the form has a broken %XX escape, or more than 1000 parameters");
    }
    for (auto& [name, value] : *pairs) {
        if (std::count(name.begin(), name.end(), '.') > kNameDotsMax) {
            return refuse(kMalformed, "no parameter has as many dots as ", cited(name));
        }
        Json* at = &tree;
        for (std::string_view rest = name; !rest.empty() && !at->is_string();) {
            at = &(*at)[std::string(cut(rest, '.'))];
        }
        if (!at->is_null() && *at != value) {
            return refuse(kMalformed, "the parameter ", cited(name), " is given twice");
        }
        *at = std::move(value);
    }
    return {};
}

// In the order of their numbers. A single one may come without a number, and none as "".
Json items_of(Json& numbered) {
    Json items = Json::array();
    if (!numbered.is_object() || !whole_number(numbered.begin().key())) {
        if (numbered != "") {
            items.push_back(std::move(numbered));
        }
        return items;
    }
    std::multimap<std::uint64_t, Json*> ordered;
    for (auto at = numbered.begin(); at != numbered.end(); ++at) {
        ordered.emplace(whole_number(at.key()).value_or(0), &*at);
    }
    for (const auto& [number, item] : ordered) {
        items.push_back(std::move(*item));
    }
    return items;
}

// What is no map stays a list, and whoever reads it says what is wrong.
Json map_of(Json items, const char* key) {
    Json map = Json::object();
    for (Json& item : items) {
        if (!item.is_object() || !item[key].is_string() ||
            map.contains(item[key].get<std::string>())) {
            return items;
        }
        map[item[key].get<std::string>()] =
            item.contains("Value") ? std::move(item["Value"]) : Json("");
    }
    return map;
}

Json gathered(Json tree) {
    if (!tree.is_object()) {
        return tree;
    }
    Json out = Json::object();
    for (auto at = tree.begin(); at != tree.end(); ++at) {
        const Plural* plural = at.key() == "QueueUrl" ? nullptr : plural_of(at.key());
        if (plural == nullptr) {
            out[at.key()] = std::move(*at);
            continue;
        }
        Json items = items_of(*at);
        for (Json& item : items) {
            item = gathered(std::move(item));
        }
        out[std::string(plural->all)] =
            plural->key == nullptr ? std::move(items) : map_of(std::move(items), plural->key);
    }
    return out;
}

void write_text(std::string_view text, std::string& out) {
    for (const char c : is_text(text) ? std::string(text) : printable(text)) {
        // A parser would make a line feed of a bare carriage return, and the MD5 would not match.
        constexpr std::array<std::string_view, 4> kEntities{"&amp;", "&lt;", "&gt;", "&#xD;"};
        if (const std::size_t at = std::string_view("&<>\r").find(c); at < kEntities.size()) {
            out += kEntities[at];
        } else {
            out += c;
        }
    }
}

void write_element(std::string_view name, const Json& value, std::string& out) {
    out.append("<").append(name).append(">");
    if (value.is_string()) {
        write_text(value.get_ref<const std::string&>(), out);
    } else if (!value.is_object()) {
        out += value.dump();
    }
    for (auto member = value.begin(); value.is_object() && member != value.end(); ++member) {
        const Plural* plural = member->is_structured() ? plural_of(member.key()) : nullptr;
        if (plural == nullptr && !member->is_array()) {
            write_element(member.key(), *member, out);
            continue;
        }
        for (auto item = member->begin(); item != member->end(); ++item) {
            if (plural == nullptr) {  // "Successful"
                write_element(std::string(name) + "Entry", *item, out);
            } else if (plural->key == nullptr) {
                write_element(plural->one, *item, out);
            } else {
                write_element(plural->one, {{plural->key, item.key()}, {"Value", *item}}, out);
            }
        }
    }
    out.append("</").append(name).append(">");
}

std::string blamed_for(const Code& code) { return code.of_sender() ? "Sender" : "Receiver"; }

std::string xml_of(std::string_view action, const Or<Json>& result, const std::string& request_id) {
    const std::string root = std::string(result ? action : "Error") + "Response";
    std::string out = R"(<?xml version="1.0" encoding="UTF-8"?><)" + root +
                      R"( xmlns="http://queue.amazonaws.com/doc/2012-11-05/">)";
    if (result) {
        if (!result->is_null()) {
            write_element(std::string(action) + "Result", *result, out);
        }
        write_element("ResponseMetadata", {{"RequestId", request_id}}, out);
    } else {
        const Problem& problem = result.error();
        write_element("Error",
                      {{"Type", blamed_for(problem.code)},
                       {"Code", problem.code.in_query()},
                       {"Message", problem.text}},
                      out);
        write_element("RequestId", request_id, out);
    }
    out.append("</").append(root).append(">");
    return out;
}

}  // namespace

bool is_own_path(std::string_view path) {
    return path.starts_with(kPath) && (path.size() == kPath.size() || path[kPath.size()] == '/');
}

bool is_for_sqs(std::string_view method, std::string_view path, std::string_view query) {
    if (path == "/") {
        return method == "POST" || query.starts_with("Action=") ||
               query.find("&Action=") != std::string_view::npos;
    }
    std::string_view rest = path;
    cut(rest, '/');
    const std::string_view account = cut(rest, '/');
    return is_own_path(path) ||
           (account.size() == kAccount.size() && whole_number(account) && !rest.empty());
}

Form form_of(const Http& http) {
    return http.header("X-Amz-Target").empty() ? Form::kQuery : Form::kJson;
}

Json small_json(std::string_view text) {
    std::size_t parts = 0;
    bool in_string = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '\\') {
            ++i;
        } else if (text[i] == '"') {
            in_string = !in_string;
        } else if (!in_string && (text[i] == ',' || text[i] == '[' || text[i] == '{')) {
            ++parts;
        }
    }
    return Json::parse(parts <= kParametersMax ? text : "", nullptr, false);
}

Or<Json> parameters_of(const Http& http) {
    Json all = Json::object();
    if (form_of(http) == Form::kJson) {
        all = small_json(http.body.empty() ? "{}" : http.body);
        if (!all.is_object()) {
            return refuse(kMalformed, "the body must be a JSON object with at most 1000 values");
        }
        const std::string_view target = http.header("X-Amz-Target");
        all["Action"] = target.substr(target.starts_with(kTargetPrefix) ? kTargetPrefix.size() : 0);
    } else {
        for (const std::string_view query : {http.query, http.body}) {
            if (const auto planted = plant(query, all); !planted) {
                return tl::unexpected(planted.error());
            }
        }
        all = gathered(std::move(all));
    }
    // Older clients send to the queue's URL.
    if (http.path.size() > kPath.size() + 1 && !all.contains("QueueUrl")) {
        all["QueueUrl"] = http.path;
    }
    return all;
}

Reply reply_of(Form form, std::string_view action, const Or<Json>& result,
               const std::string& request_id) {
    Reply reply{result ? 200 : result.error().code.status, "application/x-amz-json-1.0", "{}", {}};
    reply.headers.emplace_back("x-amzn-RequestId", request_id);
    const auto text_of = [](const Json& json) {
        return json.dump(-1, ' ', false, Json::error_handler_t::replace);
    };
    if (form == Form::kQuery) {
        reply.content_type = "text/xml";
        reply.body = xml_of(action, result, request_id);
    } else if (!result) {
        const Code& code = result.error().code;
        reply.body = text_of({{"__type", std::string("com.amazonaws.sqs#").append(code.type)},
                              {"message", result.error().text}});
        reply.headers.emplace_back("x-amzn-query-error",
                                   std::string(code.in_query()) + ";" + blamed_for(code));
    } else if (!result->is_null()) {
        reply.body = text_of(*result);
    }
    return reply;
}

}  // namespace causeway::sqs
