#include "certs/trust_ends.h"

#include <algorithm>
#include <map>
#include <utility>

#include "certs/fetched_lists.h"
#include "certs/trust.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kListLateMaxS = 30L * 86'400;

std::vector<TrustEnd> last_end_of_each_subject(const std::vector<TrustEnd>& all) {
    std::map<std::string, TrustEnd> by_subject;
    for (const TrustEnd& one : all) {
        TrustEnd& last = by_subject.try_emplace(one.ca, one).first->second;
        last = one.ends_s > last.ends_s ? one : last;
    }
    std::vector<TrustEnd> ends;
    ends.reserve(by_subject.size());
    for (auto& [subject, end] : by_subject) {
        ends.push_back(std::move(end));
    }
    std::ranges::stable_sort(ends, {}, &TrustEnd::ends_s);
    return ends;
}

}  // namespace

std::vector<TrustEnd> ends_of_authorities(SslContext* context, std::int64_t now_s) {
    const ContextExtra* extra = extra_of(context);
    if (extra == nullptr || extra->trusted.empty()) {
        return {};
    }
    std::vector<TrustEnd> ends;
    ends.reserve(extra->trusted.size());
    for (const Trusted& one : extra->trusted) {
        ends.push_back({name_text(X509_get_subject_name(one.certificate.get())),
                        seconds_of(X509_get0_notAfter(one.certificate.get()))});
    }
    ends = last_end_of_each_subject(ends);
    ends.erase(ends.begin(), std::ranges::upper_bound(ends.begin(), ends.end() - 1, now_s, {},
                                                      &TrustEnd::ends_s));
    ends.resize(std::min(ends.size(), kTrustEndsMax));
    return ends;
}

std::vector<TrustEnd> ends_of_lists(SslContext* context, std::int64_t now_s) {
    const ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return {};
    }
    std::vector<TrustEnd> ends;
    for (const ListInForce& one : extra->lists) {
        const std::int64_t due_s = one.list->due_s();
        // The last list of a CA that has left the CA file may stay for ever.
        const bool is_left_over = !one.verified && !extra->crl_required && due_s <= now_s;
        if (one.named && !is_left_over) {
            const std::int64_t life_s =
                due_s -
                std::clamp<std::int64_t>(one.list->made_s(), 0, std::max<std::int64_t>(due_s, 0));
            const std::int64_t parts = one.origin.ends_with(kFetchedListsSuffix) ? 20 : 4;
            ends.push_back({name_text(one.list->issuer()), due_s,
                            due_s - std::min(life_s / parts, kListLateMaxS), extra->crl_required});
        }
    }
    ends = last_end_of_each_subject(ends);
    std::erase_if(ends, [](const TrustEnd& one) {
        return one.ends_s == std::numeric_limits<std::int64_t>::max();
    });
    ends.resize(std::min(ends.size(), kTrustEndsMax));
    return ends;
}

}  // namespace causeway::certs
