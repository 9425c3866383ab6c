// The copies of revocation lists that come from an address. Anybody on the way may have made up the
// answer, so only what a trusted CA has signed gets into a copy, and nothing older. Revocations
// reads a copy like any file of lists. Any thread; it reads and writes files.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway::certs {

// A file of lists whose name ends so may be missing, and then has no list.
inline constexpr std::string_view kFetchedListsSuffix = ".fetched";

struct FetchedLists {
    std::string copy;  // the path of the file
    std::string ca;    // the file of the CAs that may sign them

    // Of what `url` gives for the CAs in `ca`, with the copy in `folder`.
    [[nodiscard]] static FetchedLists in(const std::string& folder, const std::string& url,
                                         const std::string& ca);

    // Effect: the copy has the lists of `answer`, which is PEM or DER. It also keeps those that
    // these do not replace, until they are overdue. Returns due_s() of the answer's lists. Errors:
    // the answer has no list, or one that no CA has signed or that is older than the copy's; the
    // copy cannot be written. The copy is then unchanged.
    [[nodiscard]] Result<std::int64_t> store(std::string answer, std::int64_t now_s) const;
    // When the first list of the copy is overdue, in seconds since 1970; 0: there is no good copy.
    [[nodiscard]] std::int64_t due_s() const;
};

}  // namespace causeway::certs
