#include "gateway/queues/sqs/permissions.h"

#include <map>
#include <set>

#include "gateway/http/aws/forms.h"

namespace causeway::sqs {
namespace {

// In Document::sqs, this and a label hold "ACCOUNT,ACCOUNT, ACTION,ACTION,".
constexpr std::string_view kLabelKey = "Permission:";

struct Grant {
    std::set<std::string> accounts;
    std::set<std::string> actions;
    std::uint8_t rights = 0;
};

// None: it would take the right to manage, which is far more than was asked for.
std::optional<std::uint8_t> rights_for(std::string_view action) {
    if (action == "*") {
        return queues::kMaySend | queues::kMayReceive;
    }
    if (action == "SendMessage") {
        return queues::kMaySend;
    }
    if (action == "ReceiveMessage" || action == "DeleteMessage" ||
        action == "ChangeMessageVisibility") {
        return queues::kMayReceive;
    }
    if (action == "GetQueueAttributes" || action == "GetQueueUrl" ||
        action == "ListDeadLetterSourceQueues") {
        return 0;
    }
    return std::nullopt;
}

Grant grant_of(std::string_view text) {
    Grant grant;
    for (std::string_view accounts = cut(text, ' '); !accounts.empty();) {
        grant.accounts.emplace(cut(accounts, ','));
    }
    while (!text.empty()) {
        const std::string_view action = cut(text, ',');
        grant.actions.emplace(action);
        grant.rights |= rights_for(action).value_or(0);
    }
    return grant;
}

std::map<std::string, Grant> grants_of(const queues::Document& document) {
    std::map<std::string, Grant> grants;
    for (const auto& [key, text] : document.sqs) {
        if (key.starts_with(kLabelKey)) {
            grants[key.substr(kLabelKey.size())] = grant_of(text);
        }
    }
    return grants;
}

void take_back(const std::string& label, const Grant& grant,
               const std::map<std::string, Grant>& others, queues::Document& document) {
    document.sqs.erase(std::string(kLabelKey) + label);
    for (const std::string& account : grant.accounts) {
        auto stays = static_cast<std::uint8_t>(~grant.rights);
        for (const auto& [name, other] : others) {
            stays |= other.accounts.contains(account) ? other.rights : 0;
        }
        if ((document.rights["token:" + account] &= stays) == 0) {
            document.rights.erase("token:" + account);
        }
    }
}

Json one_or_all(const Json& list) { return list.size() == 1 ? list.front() : list; }

}  // namespace

Or<void> add_permission(const Request& request, queues::Document& document) {
    std::string text;
    for (const std::string& account : request.accounts) {
        if (account.size() != kAccount.size() ||
            account.find_first_not_of("0123456789abcdef") != std::string::npos) {
            return refuse(kInvalidValue, "AWSAccountIds: ", cited(account),
                          " is not the id of a token, as causeway token list shows it");
        }
        text.append(account).append(",");
    }
    text += ' ';
    for (const std::string& action : request.names) {
        if (!rights_for(action)) {
            return refuse(
                kInvalidValue, "Actions: ", cited(action),
                " cannot be granted here; causeway queue update --grant gives the right to manage");
        }
        text.append(action).append(",");
    }
    const Grant grant = grant_of(text);
    if (grant.rights == 0) {
        return refuse(kInvalidValue,
                      "Actions: there is no right only to look at a queue; add SendMessage or "
                      "ReceiveMessage");
    }
    if (document.sqs.try_emplace(std::string(kLabelKey) + request.label, text).first->second !=
        text) {
        return refuse(kInvalidValue, "the Label ", request.label,
                      " already exists: remove it first");
    }
    for (const std::string& account : grant.accounts) {
        document.rights["token:" + account] |= grant.rights;
    }
    return {};
}

Or<void> remove_permission(const std::string& label, queues::Document& document) {
    auto grants = grants_of(document);
    const auto removed = grants.extract(label);
    if (!removed) {
        return refuse(kInvalidValue, "the queue has no permission with the Label ", label);
    }
    take_back(label, removed.mapped(), grants, document);
    return {};
}

void remove_permissions(queues::Document& document) {
    for (const auto& [label, grant] : grants_of(document)) {
        take_back(label, grant, {}, document);
    }
}

std::string policy_of(const queues::Document& document, const std::string& arn) {
    Json statements = Json::array();
    for (const auto& [label, grant] : grants_of(document)) {
        Json principals = Json::array();
        for (const std::string& account : grant.accounts) {
            if (document.allows("token:" + account, grant.rights)) {
                principals.push_back("arn:aws:iam::" + account + ":root");
            }
        }
        Json actions = Json::array();
        for (const std::string& action : grant.actions) {
            actions.push_back("SQS:" + action);
        }
        statements.push_back({{"Sid", label},
                              {"Effect", "Allow"},
                              {"Principal", {{"AWS", one_or_all(principals)}}},
                              {"Action", one_or_all(actions)},
                              {"Resource", arn}});
    }
    const Json policy{
        {"Version", "2012-10-17"}, {"Id", arn + "/SQSDefaultPolicy"}, {"Statement", statements}};
    return statements.empty() ? std::string() : policy.dump();
}

}  // namespace causeway::sqs
