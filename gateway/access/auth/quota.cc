#include "gateway/access/auth/quota.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {
namespace {

// JavaScript, and so the console, has no larger whole numbers.
constexpr std::uint64_t kQuotaValueMax = (std::uint64_t{1} << 53U) - 1;
constexpr std::size_t kQuotaKeyShownMax = 40;
constexpr const char* kPerDevice = "per_device";

using QuotaOfNode = std::pair<std::string_view, std::uint32_t Quota::*>;
constexpr std::array<QuotaOfNode, 3> kQuotasOfNode{{
    {"connections", &Quota::connections_max},
    {"publish_rate", &Quota::publish_rate_max},
    {"publish_bytes_rate", &Quota::publish_bytes_rate_max},
}};

using QuotaBudgets = std::map<Budget, Allowance>;

// The functions below return the fault, or an empty string.
std::string check_quota_value(const std::string& path, const nlohmann::json& value,
                              std::uint64_t min, std::uint64_t max) {
    if (value.is_number_unsigned() && value.get<std::uint64_t>() >= min &&
        value.get<std::uint64_t>() <= max) {
        return "";
    }
    return path + ": must be a whole number from " + std::to_string(min) + " to " +
           std::to_string(max) + "; null means no quota";
}

std::string read_quota_of_devices(const nlohmann::json& json, QuotaBudgets& out) {
    constexpr const char* kKeys = "retained_messages, retained_bytes and inbox_bytes";
    if (!json.is_object()) {
        return std::string("per_device: must be an object with some of ") + kKeys;
    }
    for (const auto& [key, value] : json.items()) {
        const std::string path = "per_device." + first_words(key, kQuotaKeyShownMax);
        const auto budget = parse_budget(key);
        if (!budget || !is_per_device(*budget)) {
            return path + ": is not known; a device has quotas for " + kKeys;
        }
        if (std::string fault = check_quota_value(path, value, 0, kQuotaValueMax); !fault.empty()) {
            return fault;
        }
        out.try_emplace(*budget, Allowance{*budget}).first->second.member_max =
            value.get<std::uint64_t>();
    }
    return "";
}

std::string unknown_quota_key(const std::string& key) {
    std::string line = first_words(key, kQuotaKeyShownMax) + ": is not known; a quota has ";
    for (const QuotaOfNode& one : kQuotasOfNode) {
        line.append(one.first).append(", ");
    }
    for (std::size_t i = 0; i < kBudgets; ++i) {
        line.append(name(static_cast<Budget>(i))).append(", ");
    }
    return line + "and per_device";
}

std::string read_quota_key(const std::string& key, const nlohmann::json& value, Quota& quota,
                           QuotaBudgets& budgets) {
    if (key == "owner") {
        return "";
    }
    if (key == kPerDevice) {
        return read_quota_of_devices(value, budgets);
    }
    if (const auto budget = parse_budget(key)) {
        std::string fault = check_quota_value(key, value, 0, kQuotaValueMax);
        if (fault.empty()) {
            budgets.try_emplace(*budget, Allowance{*budget}).first->second.max =
                value.get<std::uint64_t>();
        }
        return fault;
    }
    const auto* known =
        std::ranges::find(kQuotasOfNode, std::string_view{key}, &QuotaOfNode::first);
    if (known == kQuotasOfNode.end()) {
        return unknown_quota_key(key);
    }
    std::string fault = check_quota_value(key, value, 1, std::numeric_limits<std::uint32_t>::max());
    if (fault.empty()) {
        quota.*known->second = value.get<std::uint32_t>();
    }
    return fault;
}

}  // namespace

Result<Quota> parse_quota(std::string_view text) {
    const nlohmann::json json = nlohmann::json::parse(text, nullptr, false);
    if (!json.is_object()) {
        return fail(R"(a quota must be a JSON object, such as {"sessions": 1000})");
    }
    Quota quota{text_of(json, "owner")};
    if (quota.owner.empty()) {
        return fail("owner: is missing");
    }
    QuotaBudgets budgets;
    for (const auto& [key, value] : json.items()) {
        if (std::string fault = read_quota_key(key, value, quota, budgets); !fault.empty()) {
            return fail(std::move(fault));
        }
    }
    for (const auto& [budget, allowance] : budgets) {
        quota.budgets.push_back(allowance);
    }
    return quota;
}

std::string to_json(const Quota& quota) {
    nlohmann::json json = {{"owner", quota.owner}};
    for (const auto& [key, member] : kQuotasOfNode) {
        if (quota.*member != 0) {
            json[std::string(key)] = quota.*member;
        }
    }
    for (const Allowance& one : quota.budgets) {
        const std::string key(name(one.budget));
        if (one.max != kNoLimit) {
            json[key] = one.max;
        }
        if (one.member_max != kNoLimit) {
            json[kPerDevice][key] = one.member_max;
        }
    }
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string quota_document_name(std::string_view owner) {
    constexpr std::size_t kHashBytes = 16;
    return owner.size() <= kNameBytesMax && owner.find(' ') == std::string_view::npos
               ? std::string(owner)
               : "#" + to_hex(crypto::sha256(owner).substr(0, kHashBytes));
}

}  // namespace causeway::auth
