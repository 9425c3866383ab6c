#include "certs/fetched_lists.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "certs/decode.h"
#include "certs/files.h"
#include "certs/revocation_list.h"
#include "certs/revocations.h"
#include "core/base/digits.h"
#include "core/base/hash.h"

namespace causeway::certs {
namespace {

constexpr std::size_t kFetchedListsMax = 256;  // in one copy

// A copy that is damaged has none, so the next answer mends it.
Revocations::Lists lists_in_copy(const std::string& path) {
    Revocations::Lists lists;
    auto objects = read_objects(path, "revocation list", ObjectKind::kRevocationList);
    for (std::size_t i = 0; objects && i < objects->size(); ++i) {
        lists.push_back(RevocationList::parse(std::move((*objects)[i].der)));
    }
    return std::ranges::count(lists, nullptr) == 0 ? lists : Revocations::Lists();
}

bool is_signed_by_one_of(const std::vector<CertificatePtr>& authorities,
                         const RevocationList& list) {
    return std::ranges::any_of(authorities, [&list](const CertificatePtr& one) {
        return (X509_get_key_usage(one.get()) & KU_CRL_SIGN) != 0 && list.is_signed_by(one.get());
    });
}

// Takes those of `known` that are in the answer, and does not parse them again.
Result<Revocations::Lists> signed_lists_in(std::string answer, const Revocations::Lists& known,
                                           const std::vector<CertificatePtr>& authorities) {
    auto objects = decode_objects(std::move(answer), ObjectKind::kRevocationList, "FILE");
    if (!objects) {
        return fail("the answer " + objects.error().message);
    }
    if (objects->size() > kFetchedListsMax) {
        return fail("the answer has more than 256 lists");
    }
    Revocations::Lists lists;
    for (EncodedObject& object : *objects) {
        const auto same = std::ranges::find(known, object.der, &RevocationList::der);
        auto list = same != known.end() ? *same : RevocationList::parse(std::move(object.der));
        if (list == nullptr) {
            return fail("the answer has no revocation list at " + object.place);
        }
        if (!is_signed_by_one_of(authorities, *list)) {
            return fail("no CA in `client_ca` has signed the list of " + name_text(list->issuer()) +
                        "; if that is an intermediate CA, add it to the file");
        }
        lists.push_back(std::move(list));
    }
    return lists;
}

std::int64_t first_due_of(const Revocations::Lists& lists) {
    return lists.empty() ? 0 : std::ranges::min(lists, {}, &RevocationList::due_s)->due_s();
}

Result<> write_fetched_copy(const std::string& path, const Revocations::Lists& lists) {
    std::string der;
    for (const auto& list : lists) {
        der += list->der();
    }
    if (der.size() > kListBytesMax || lists.size() > kFetchedListsMax) {
        return fail(
            "with those that it does not replace, there are more than 256 lists or 64 MiB; "
            "remove " +
            path);
    }
    const std::string folder = std::filesystem::path(path).parent_path();
    if (::mkdir(folder.c_str(), 0700) == 0) {
        sync_folder_of(folder);
    }
    return write_file(path, der, {0600, true});
}

}  // namespace

FetchedLists FetchedLists::in(const std::string& folder, const std::string& url,
                              const std::string& ca) {
    std::error_code ignored;
    const std::string full_ca = std::filesystem::absolute(ca, ignored).lexically_normal();
    return {folder + "/" + hex_of(hash64(url, hash64(full_ca))) + std::string(kFetchedListsSuffix),
            ca};
}

Result<std::int64_t> FetchedLists::store(std::string answer, std::int64_t now_s) const {
    const auto authorities = read_certificates(ca, "CA file");
    if (!authorities) {
        return tl::unexpected(authorities.error());
    }
    const Revocations::Lists before = lists_in_copy(copy);
    const auto fetched = signed_lists_in(std::move(answer), before, *authorities);
    if (!fetched) {
        return tl::unexpected(fetched.error());
    }
    Revocations::Lists after = *fetched;
    for (const auto& old : before) {
        const auto is_successor = [&](const auto& list) {
            return list == old || list->replaces(*old, *authorities);
        };
        const auto is_predecessor = [&](const auto& list) {
            return old->replaces(*list, *authorities);
        };
        if (std::ranges::any_of(*fetched, is_successor)) {
            continue;
        }
        if (std::ranges::any_of(*fetched, is_predecessor)) {
            return fail("the list of " + name_text(old->issuer()) +
                        " is older than the one that was fetched before");
        }
        if (old->due_s() > now_s && is_signed_by_one_of(*authorities, *old)) {
            after.push_back(old);
        }
    }
    const Result<> written = after == before ? Result<>() : write_fetched_copy(copy, after);
    return written.map([&] { return first_due_of(*fetched); });
}

std::int64_t FetchedLists::due_s() const { return first_due_of(lists_in_copy(copy)); }

}  // namespace causeway::certs
