#include "gateway/admin/api/documents/dead_permissions.h"

#include <algorithm>
#include <string>

#include <absl/strings/str_replace.h>

#include "core/base/concat.h"
#include "gateway/access/auth/acl.h"

namespace causeway::api {
namespace {

// A variable is one level that does not begin with "$", and is equal only to itself.
std::string with_variables_as_text(const std::string& topic) {
    return absl::StrReplaceAll(topic, {{"${", "{"}});
}

bool always_denies(const auth::Permission& first, const auth::Permission& allow,
                   const std::string& topic) {
    return !first.allow && (first.publish || !allow.publish) &&
           (first.subscribe || !allow.subscribe) && (allow.qos & ~first.qos) == 0 &&
           !first.retain && std::ranges::any_of(first.topics, [&topic](const std::string& denied) {
               return auth::filter_covers(with_variables_as_text(denied), topic);
           });
}

}  // namespace

void warn_of_dead_permission(const std::vector<auth::Permission>& permissions, Json& shown) {
    // Every read of a list of products or devices comes here, on the API's loop.
    constexpr std::size_t kComparisonsMax = 4'096;
    std::size_t comparisons = 0;
    for (std::size_t later = permissions.size(); later-- > 0;) {
        const auth::Permission& allow = permissions[later];
        for (std::size_t first = 0; allow.allow && first < later; ++first) {
            const auth::Permission& deny = permissions[first];
            comparisons += deny.allow ? 0 : deny.topics.size() * allow.topics.size();
            if (deny.allow || comparisons > kComparisonsMax) {
                continue;
            }
            const auto dead = std::ranges::find_if(allow.topics, [&](const std::string& topic) {
                return always_denies(deny, allow, with_variables_as_text(topic));
            });
            if (dead != allow.topics.end()) {
                shown["warning"] = concat("permission ", later + 1, " never allows ", *dead,
                                          ", because permission ", first + 1,
                                          " denies it first: move it before that one");
                return;
            }
        }
    }
}

}  // namespace causeway::api
