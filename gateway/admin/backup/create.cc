#include "gateway/admin/backup/create.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "core/base/encoding.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

Result<> copy_sealed(std::string_view rest, ArchiveWriter& archive) {
    constexpr std::size_t kSliceBytes = 1U << 20;
    Result<> done;
    while (done && !rest.empty()) {
        const std::string_view piece = rest.substr(0, kSliceBytes);
        rest.remove_prefix(piece.size());
        done = archive.add(std::string(kCertificatesPart), piece, rest.empty());
    }
    return done;
}

// Each piece takes its share of a second, so that time lost on one is not made up by a burst.
Result<> copy_part(Cluster& cluster, const CreateOptions& options, const Head& head,
                   const std::string& part, ArchiveWriter& archive) {
    std::uint64_t at = 0;
    do {
        const auto began = std::chrono::steady_clock::now();
        const auto answer = cluster.read(head.cut.id, part, at);
        if (!answer) {
            return fail(part + " cannot be copied: " + answer.error().message);
        }
        ByteReader in(*answer);
        const std::uint64_t next = in.u64();
        if (in.failed() || (next != 0 && next <= at)) {
            return fail(part + " cannot be copied: the answer is malformed");
        }
        at = next;
        if (auto added = archive.add(part, in.rest(), at == 0); !added) {
            return added;
        }
        options.progress(head, part, in.rest().size());
        if (options.bytes_per_s_max != 0) {
            std::this_thread::sleep_until(
                began +
                std::chrono::microseconds(answer->size() * 1'000'000 / options.bytes_per_s_max));
        }
    } while (at != 0);
    return {};
}

Result<> copy_all(Cluster& cluster, const CreateOptions& options, Write write, Stored& made) {
    ArchiveWriter archive(std::move(write));
    auto done = archive.begin(made.head);
    for (const std::string& part : parts_of(made.head)) {
        if (done) {
            done = part == kCertificatesPart
                       ? copy_sealed(options.sealed_certificates, archive)
                       : copy_part(cluster, options, made.head, part, archive);
        }
    }
    return done.and_then([&] { return archive.end(); }).map([&] { made.bytes = archive.bytes(); });
}

// The folder is locked, so nobody is writing them.
void remove_partial_backups(wal::Disk& folder) {
    for (const std::string& name : folder.list().value_or(std::vector<std::string>())) {
        if (name.ends_with(std::string(kFileSuffix).append(kPartialSuffix))) {
            (void)folder.remove(name);
        }
    }
}

// Without an id: there is none to go on from.
Head find_base(const CreateOptions& options) {
    const auto all = list(options.target).value_or(std::vector<Stored>());
    const auto newest = std::find_if(all.rbegin(), all.rend(),
                                     [](const Stored& one) { return one.head.keeps_log; });
    if (newest == all.rend()) {
        return {};
    }
    if (const auto chain = chain_to(*newest, all); !chain) {
        options.warn("this will be a full backup, because " + chain.error().message);
        return {};
    }
    return newest->head;
}

// The time is what orders the backups of a folder, and clocks are put back or differ among nodes.
void date_after_the_others(const CreateOptions& options, node::BackupCut& cut) {
    const auto all = list(options.target).value_or(std::vector<Stored>());
    if (!all.empty() && all.back().head.cut.taken_at_wall_ms >= cut.taken_at_wall_ms) {
        cut.taken_at_wall_ms = all.back().head.cut.taken_at_wall_ms + 1;
        options.warn("the node's clock is behind the time of " + all.back().path +
                     ", so this backup is dated just after that one: check the clocks");
    }
}

// Error: no program would restore a backup with this head.
Result<> settle_head(const CreateOptions& options, const Head& base, Head& head) {
    std::string whole;
    for (const node::SetInBackupCut& set : head.cut.sets) {
        if (set.incremental_base_index != 0) {
            head.base = base.cut.id;
        } else if (set.set != 0 && node::find_set(base.cut, set.set) != nullptr) {
            whole.append(whole.empty() ? "" : ", ").append(std::to_string(set.set));
        }
    }
    if (!base.cut.id.empty() && !whole.empty()) {
        options.warn("the log since backup " + base.cut.id +
                     " was not kept, so these sets are copied whole: " + whole);
    }
    for (const std::string& name : head.cut.missing_nodes) {
        options.warn("node " + name + " is down, so its audit log and its rule files are left out");
    }
    if (!head.base.empty() && !follows(head, base)) {
        return fail("the cluster's log does not go on from backup " + head.base +
                    ": back up into an empty folder");
    }
    if (const auto read = parse_head(json_of(head)); !read) {
        return fail("the cluster offers a backup that cannot be used: " + read.error().message);
    }
    return {};
}

}  // namespace

Result<Stored> create(Cluster& cluster, const CreateOptions& options) {
    std::shared_ptr<wal::Disk> folder;
    if (options.target != "-") {
        auto opened = open_folder(options.target);
        if (!opened) {
            return tl::unexpected(opened.error());
        }
        folder = std::move(*opened);
        remove_partial_backups(*folder);
    } else if (options.incremental) {
        return fail("--incremental needs a folder, where it finds the backup to go on from");
    }
    const Head base = options.incremental ? find_base(options) : Head{};
    auto cut = cluster.open(options.incremental, base.cut.id);
    if (!cut) {
        return tl::unexpected(cut.error());
    }
    if (folder) {
        date_after_the_others(options, *cut);
    }
    Stored made;
    made.path = options.target;
    made.head.program = options.program;
    made.head.keeps_log = options.incremental;
    made.head.certificates = !options.sealed_certificates.empty();
    made.head.cut = *cut;
    auto done = settle_head(options, base, made.head);
    if (done && folder) {
        made.path = std::filesystem::path(options.target) / file_name_of(*cut);
        NewFile file(folder, file_name_of(*cut));
        const auto append = [&file](std::string_view bytes) { return file.append(bytes); };
        done = copy_all(cluster, options, append, made).and_then([&file] { return file.finish(); });
    } else if (done) {
        done = copy_all(cluster, options, write_to_standard_output(), made);
    }
    cluster.end(cut->id, done && options.incremental);
    return done.map([&made] { return made; });
}

}  // namespace causeway::backup
