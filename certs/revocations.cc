#include "certs/revocations.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "certs/decode.h"
#include "certs/fetched_lists.h"
#include "certs/files.h"
#include "certs/revocation_list.h"
#include "certs/watch.h"
#include "core/base/digits.h"
#include "core/base/hash.h"

namespace causeway::certs {
namespace {

using Lists = Revocations::Lists;
using Content = Revocations::Content;

// Lists of this size take a few milliseconds.
constexpr std::size_t kForegroundBytesMax = std::size_t{64} << 10;
constexpr auto kReadAgainAfter = std::chrono::seconds(10);
constexpr std::string_view kCurrentCopy = ".crl";
constexpr std::string_view kEarlierCopy = ".earlier";

std::string key_of_file(const std::string& path) {
    std::error_code ignored;
    return hex_of(hash64(std::filesystem::absolute(path, ignored).lexically_normal().string()));
}

std::size_t size_of(const Lists& lists) {
    std::size_t size = 0;
    for (const auto& list : lists) {
        size += list->der().size();
    }
    return size;
}

bool is_large(const std::string& path, const Content& before) {
    std::error_code missing;
    const std::uintmax_t size = std::filesystem::file_size(path, missing);
    return (missing ? 0 : size) + size_of(before.current) + size_of(before.earlier) >
           kForegroundBytesMax;
}

// Takes the lists of `known` that are in the file, and does not parse and verify them again.
Result<Lists> parse_lists(const std::string& path, const Lists& known,
                          std::span<const CertificatePtr> authorities) {
    auto objects = read_objects(path, "revocation list", ObjectKind::kRevocationList);
    if (!objects) {
        std::error_code unknown;
        const bool missing = !std::filesystem::exists(path, unknown) && !unknown;
        if (missing && path.ends_with(kFetchedListsSuffix)) {
            return Lists();
        }
        return fail(objects.error().message +
                    (missing ? "; make one with: causeway cert crl" : ""));
    }
    Lists lists;
    for (EncodedObject& object : *objects) {
        const auto same = std::ranges::find(known, object.der, &RevocationList::der);
        auto list = same != known.end() ? *same : RevocationList::parse(std::move(object.der));
        const std::string where = "revocation list " + path + " cannot be read at " + object.place;
        if (list == nullptr) {
            return fail(where + ": this is no revocation list; copy the file again");
        }
        const auto signed_it = [&](const auto& one) { return list->is_signed_by(one.get()); };
        const auto is_named = [&](const auto& one) { return list->claims_to_be_of(one.get()); };
        if (std::ranges::none_of(authorities, signed_it) &&
            std::ranges::any_of(authorities, is_named)) {
            return fail(where + ": the signature is not that of its CA " +
                        name_text(list->issuer()) + "; copy the file again");
        }
        lists.push_back(std::move(list));
    }
    return lists;
}

Result<> write_lists(const std::string& path, const Lists& lists) {
    if (lists.empty()) {
        std::error_code ignored;  // A copy that stays holds only lists that were replaced.
        std::filesystem::remove(path, ignored);
        return {};
    }
    std::string der;
    for (const auto& list : lists) {
        der += list->der();
    }
    const std::string folder = std::filesystem::path(path).parent_path();
    if (::mkdir(folder.c_str(), 0700) == 0) {
        sync_folder_of(folder);
    }
    return write_file(path, der, {0600, true});
}

// After each step a list is in one of the two copies, or its successor is.
Result<> store_content(const std::string& stem, const Content& before, const Content& now) {
    const std::string earlier = stem + std::string(kEarlierCopy);
    const bool all = !before.unstored.empty();
    Lists both = before.earlier;
    std::ranges::copy_if(now.earlier, std::back_inserter(both), [&](const auto& list) {
        return std::ranges::find(before.earlier, list) == before.earlier.end();
    });
    Result<> written;
    if (all || both != before.earlier) {
        written = write_lists(earlier, both);
    }
    if (written && (all || now.current != before.current)) {
        written = write_lists(stem + std::string(kCurrentCopy), now.current);
    }
    return written && both != now.earlier ? write_lists(earlier, now.earlier) : written;
}

// Any thread. `stem` begins the paths of the copies; empty: there are none.
Result<Content> read_content(const std::string& path, const std::string& ca, const Content& before,
                             const std::string& stem) {
    const auto authorities = read_certificates(ca, "CA file");
    if (!authorities) {
        return tl::unexpected(authorities.error());
    }
    Lists known = before.earlier;
    known.insert(known.end(), before.current.begin(), before.current.end());
    auto current = parse_lists(path, known, *authorities);
    if (!current) {
        return tl::unexpected(current.error());
    }
    Content now{std::move(*current), {}, {}};
    for (const auto& old : known) {
        const auto replaces = [&](const auto& list) {
            return list->hash() == old->hash() || list->replaces(*old, *authorities);
        };
        if (!old->is_empty() && std::ranges::none_of(now.current, replaces) &&
            std::ranges::none_of(now.earlier, replaces)) {
            now.earlier.push_back(old);
        }
    }
    if (size_of(now.earlier) > kListBytesMax) {
        return fail("more than 64 MiB of revocation lists have left " + path +
                    " without a successor; to forget them, stop the hub and remove " + stem +
                    std::string(kEarlierCopy));
    }
    if (const auto stored = stem.empty() ? Result<>() : store_content(stem, before, now); !stored) {
        now.unstored = stored.error().message;
    }
    return now;
}

}  // namespace

std::string Revocations::stem_of(const std::string& key) const {
    return folder_.empty() ? "" : folder_ + "/" + key;
}

Result<> Revocations::recall() {
    if (recalled_ || folder_.empty()) {
        return {};
    }
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder_, error), end; !error && at != end;
         at.increment(error)) {
        const std::string kind = at->path().extension();
        if (kind != kCurrentCopy && kind != kEarlierCopy) {
            continue;
        }
        auto lists = parse_lists(at->path(), {}, {});
        if (!lists) {
            return fail(lists.error().message +
                        ", or remove it to forget the revocations that only this copy has");
        }
        Content& content = sources_[at->path().stem()].content;
        (kind == kCurrentCopy ? content.current : content.earlier) = std::move(*lists);
    }
    if (error && error != std::errc::no_such_file_or_directory) {
        return fail("cannot read the revocation lists in " + folder_ + ": " + error.message());
    }
    recalled_ = true;
    return {};
}

void Revocations::take(Source& source, Result<Content> read) {
    source.read_at = std::chrono::steady_clock::now();
    source.fault = read ? "" : read.error().message;
    if (read) {
        const Content& before = source.content;
        version_ += read->current != before.current || read->earlier != before.earlier ? 1 : 0;
        source.content = std::move(*read);
    }
}

void Revocations::read_in_background(const std::string& key, Source& source) {
    source.stamp = stamps_of({&source.path, 1});
    source.reading = std::async(std::launch::async, read_content, source.path, source.ca,
                                source.content, stem_of(key));
}

void Revocations::poll() {
    for (auto& [key, source] : sources_) {
        if (source.reading.valid()) {
            if (source.reading.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
                take(source, source.reading.get());
            }
        } else if ((!source.fault.empty() || !source.content.unstored.empty()) &&
                   std::chrono::steady_clock::now() - source.read_at >= kReadAgainAfter) {
            read_in_background(key, source);
        }
    }
}

bool Revocations::is_reading(std::span<const std::string> files, const std::string& ca) {
    poll();
    bool any = false;
    for (const std::string& path : files) {
        const auto found = sources_.find(key_of_file(path));
        if (found == sources_.end() || found->second.path.empty()) {
            continue;
        }
        Source& source = found->second;
        if (!source.reading.valid() && source.stamp != stamps_of({&path, 1}) &&
            is_large(path, source.content)) {
            source.ca = ca;
            read_in_background(found->first, source);
        }
        any = any || source.reading.valid();
    }
    return any;
}

void Revocations::set_cluster_trust(ClusterTrust trust) {
    if (trust != cluster_trust_) {
        cluster_trust_ = std::move(trust);
        ++version_;
    }
}

bool Revocations::take_activity() {
    const auto is_busy = [](const auto& one) { return one.second.reading.valid(); };
    return std::exchange(version_taken_, version_) != version_ ||
           std::ranges::any_of(sources_, is_busy);
}

Result<> Revocations::load(std::span<const std::string> files, const std::string& ca) {
    if (auto recalled = recall(); !recalled) {
        return recalled;
    }
    for (const std::string& path : files) {
        const std::string key = key_of_file(path);
        Source& source = sources_[key];
        if (source.path.empty() || (!source.reading.valid() && !is_large(path, source.content))) {
            source.path = path;
            source.ca = ca;
            source.stamp = stamps_of({&path, 1});
            take(source, read_content(path, ca, source.content, stem_of(key)));
        }
        if (!source.fault.empty()) {
            return fail(source.fault);
        }
    }
    return {};
}

Result<> Revocations::load_or_recall(std::span<const std::string> files, const std::string& ca) {
    Result<> loaded = recall();
    for (std::size_t i = 0; loaded && i < files.size(); ++i) {
        if (auto one = load(files.subspan(i, 1), ca);
            sources_[key_of_file(files[i])].content.current.empty()) {
            loaded = std::move(one);
        }
    }
    return loaded;
}

std::vector<ListInForce> Revocations::in_force(std::span<const std::string> files) const {
    std::vector<ListInForce> all;
    std::set<std::uint64_t> taken;
    const auto add_current = [&](const Source& source, bool named) {
        const std::string name = std::filesystem::path(source.path).filename();
        for (std::size_t i = 0; i < source.content.current.size(); ++i) {
            if (const auto& list = source.content.current[i]; taken.insert(list->hash()).second) {
                all.push_back({list, "list " + std::to_string(i + 1) + " of " + name, named});
            }
        }
    };
    for (const std::string& path : files) {
        add_current(sources_.at(key_of_file(path)), true);
    }
    for (const auto& [key, source] : sources_) {
        if (!source.path.empty()) {
            add_current(source, false);
        }
    }
    // A list's successor may be in another file than it was.
    const std::size_t in_files = all.size();
    for (const auto& [key, source] : sources_) {
        const std::string name = std::filesystem::path(source.path).filename();
        for (const Lists* lists : {&source.content.current, &source.content.earlier}) {
            for (const auto& old : *lists) {
                const auto replaces = [&](const auto& one) { return one.list->replaces(*old, {}); };
                if (taken.insert(old->hash()).second &&
                    std::ranges::none_of(std::span(all).first(in_files), replaces)) {
                    all.push_back({old, "an earlier list" + (name.empty() ? "" : " of " + name)});
                }
            }
        }
    }
    return all;
}

std::uint64_t Revocations::hash_of(std::span<const std::string> files) const {
    std::uint64_t hash = 0;
    for (const std::string& path : files) {
        for (const auto& list : sources_.at(key_of_file(path)).content.current) {
            hash = hash64(hex_of(list->hash()), hash);
        }
    }
    return hash;
}

std::string Revocations::fault() const {
    const auto found = std::ranges::find_if(
        sources_, [](const auto& one) { return !one.second.content.unstored.empty(); });
    return found == sources_.end() ? "" : found->second.content.unstored;
}

}  // namespace causeway::certs
