#include "gateway/admin/backup/restore.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "cluster/backup/backup_origin.h"
#include "cluster/control/machine.h"
#include "cluster/members/control_image.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/sealed_control.h"
#include "cluster/members/whole_file.h"
#include "gateway/admin/backup/certificates.h"
#include "gateway/admin/backup/restore_sets.h"

namespace causeway::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kKeptFolder = "restored";
// What a restore makes before it is finished, and what only a finished one or a hub leaves.
constexpr std::string_view kMade[] = {"store", "control", "audit", kKeptFolder,
                                      node::kLevelFileName};
constexpr std::string_view kOfHub[] = {"wal", "identity", "membership", node::kRestoredFile};

// An empty folder may be where another disk is mounted.
Result<std::vector<fs::path>> content_of(const fs::path& path) {
    std::vector<fs::path> found;
    std::error_code error;
    if (fs::status(path, error).type() == fs::file_type::not_found) {
        return found;
    }
    if (!fs::is_directory(path, error)) {
        return std::vector{path};
    }
    for (fs::directory_iterator at(path, error); !error && at != fs::directory_iterator();
         at.increment(error)) {
        if (at->path().filename() != "lost+found") {
            found.push_back(at->path());
        }
    }
    if (error) {
        return fail(path.string() + " cannot be listed: " + error.message());
    }
    return found;
}

Result<> check_unused(const fs::path& data) {
    if (auto owned = check_owner(data); !owned) {
        return owned;
    }
    const auto is_used = [&data](std::string_view name) {
        const auto content = content_of(data / name);
        return !content || !content->empty();
    };
    if (std::ranges::any_of(kOfHub, is_used) ||
        (!is_used(node::kRestoringFile) && std::ranges::any_of(kMade, is_used))) {
        return fail(data.string() +
                    " holds the data of a hub, and a restore overwrites none: move it away first");
    }
    return {};
}

Result<> remove_made(const fs::path& data) {
    for (const std::string_view name : kMade) {
        const auto content = content_of(data / name);
        if (!content) {
            return tl::unexpected(content.error());
        }
        for (const fs::path& path : *content) {
            std::error_code error;
            fs::remove_all(path, error);
            if (error) {
                return fail(path.string() + " cannot be removed: " + error.message());
            }
        }
    }
    return {};
}

class Restorer {
public:
    Restorer(const std::vector<Stored>& chain, const RestoreOptions& options, wal::Disk& data)
        : chain_(chain),
          options_(options),
          data_(data),
          sets_(options.data_dir + "/store", chain.back().head.cut, options.nodes) {
        keys_.give(options.keys);
    }

    // Returns how many sets the cluster was founded with.
    Result<std::uint32_t> run() {
        auto done = sets_.open(options_.fatal);
        for (auto backup = chain_.begin(); done && backup != chain_.end(); ++backup) {
            done =
                read_all(*backup, [&](const std::string& part, std::string_view piece, bool last) {
                    options_.progress(backup->head, part, piece.size());
                    return take(backup, part, piece, last);
                }).map([](const Manifest&) {});
        }
        return done.and_then([this] { return sets_.finish(options_.offset_leap); })
            .and_then([this] { return write_control(); })
            .and_then([this] { return hand_over_rules(); })
            .map([this] { return control::founding_sets(control_.model()); });
    }

private:
    // Of the earlier backups only states and logs count, unless a later one has the set whole.
    Result<> take(std::vector<Stored>::const_iterator backup, const std::string& part,
                  std::string_view piece, bool last) {
        for (const node::SetInBackupCut& set : backup->head.cut.sets) {
            if (set.set != 0 && node::part_name_of(set) == part) {
                const bool replaced = std::any_of(backup + 1, chain_.end(), [&](const Stored& one) {
                    const node::SetInBackupCut* later = node::find_set(one.head.cut, set.set);
                    return later == nullptr || later->incremental_base_index == 0;
                });
                return replaced ? Result<>() : sets_.add(set, piece, last);
            }
        }
        if (backup + 1 != chain_.end()) {
            return {};
        }
        if (part.starts_with("nodes/")) {
            return take_file(part, piece, last);
        }
        if (gathered_.append(piece).size() > kTextsBytesMax) {
            return fail(part + " is larger than in any backup");
        }
        if (!last) {
            return {};
        }
        const std::string whole = std::exchange(gathered_, {});
        return part == kCertificatesPart ? take_certificates(whole) : take_control(whole);
    }

    Result<> take_file(const std::string& part, std::string_view piece, bool last) {
        if (!file_) {
            const fs::path data(options_.data_dir);
            const std::string own = node::folder_of_node(options_.node) + "/";
            const fs::path path = part.starts_with(own + "audit/") ? data / part.substr(own.size())
                                                                   : data / kKeptFolder / part;
            const auto folder = open_folder(path.parent_path());
            if (!folder) {
                return tl::unexpected(folder.error());
            }
            file_.emplace(*folder, path.filename());
        }
        auto done = file_->append(piece);
        if (done && last) {
            done = file_->finish();
            file_.reset();
        }
        return done;
    }

    Result<> take_certificates(std::string_view sealed) {
        if (options_.certificates_dir.empty()) {
            return {};
        }
        return unseal(sealed, options_.passphrase).and_then([this](const Texts& files) {
            return place_texts(options_.certificates_dir, files);
        });
    }

    Result<> take_control(std::string_view snapshot) {
        if (!control_.restore(snapshot) || control::founding_sets(control_.model()) == 0) {
            return fail("this program cannot read the control group in the backup");
        }
        if (const auto opens = keys_.follow(node::key_agreement_in(control_.model())); !opens) {
            return fail("the backup " + opens.error().message + "; then restore it again");
        }
        return {};
    }

    // The control group hears of a split later than the sets, and is not of their very instant.
    Result<> write_control() {
        control_.take_layout(sets_.slots().value_or(SlotMap::even(
                                 GroupId(1), control::founding_sets(control_.model()))),
                             {});
        if (control_.model().sets + 1 != chain_.back().head.cut.sets.size()) {
            return fail(
                "the control group in the backup does not fit its sets: take an earlier backup");
        }
        control_.forget_cluster();
        const Index applied = control_.model().applied;
        const node::ControlImage image{true, applied, origin_at(applied.value(), options_.nodes),
                                       control_.snapshot()};
        auto done = node::store_control(data_, node::encode(image)).map(power_may_fail);
        if (const std::uint32_t level = control_.model().level_required; done && level != 0) {
            done = node::write_whole(data_, node::kLevelFileName,
                                     node::encode_level_file(level, options_.program));
        }
        return done;
    }

    // Those of the node's namesake, else those of the first node that had some.
    Result<> hand_over_rules() {
        std::string from;
        for (const node::NodeFileInCut& file : chain_.back().head.cut.files) {
            const std::string node = file.name.substr(0, file.name.find('/', sizeof("nodes")));
            if (file.name.starts_with(node + "/rules/") &&
                (from.empty() || node == node::folder_of_node(options_.node))) {
                from = fs::path(options_.data_dir) / kKeptFolder / node / "rules";
            }
        }
        if (from.empty()) {
            return {};
        }
        return read_texts(from).and_then([&](Texts&& rules) -> Result<> {
            for (auto& [name, text] : rules) {
                if (!keys_.open(keyring::place_of_backed_up_rules(name), text)) {
                    return fail("the rule file " + name + " in the backup is sealed with key " +
                                keyring::key_id_of(text) + ": add that key, and restore again");
                }
            }
            options_.take_rules(rules, from);
            return {};
        });
    }

    const std::vector<Stored>& chain_;
    const RestoreOptions& options_;
    wal::Disk& data_;
    SetsRestorer sets_;
    control::Machine control_;
    keyring::Keyring keys_;
    std::optional<NewFile> file_;
    std::string gathered_;
};

}  // namespace

Result<> restore(const std::vector<Stored>& chain, const RestoreOptions& options) {
    const Head& head = chain.back().head;
    if (auto known = check_level(head, options.level); !known) {  // levels do not fall
        return known;
    }
    if (!options.certificates_dir.empty() && !head.certificates) {
        return fail("backup " + head.cut.id + " holds no certificates: leave --certificates out");
    }
    const auto data = open_folder(options.data_dir);
    if (!data) {
        return tl::unexpected(data.error());
    }
    // Nodes compare it, and those with different leaps would not be replicas of each other.
    const std::string origin =
        head.cut.id +
        (options.offset_leap ? "+offset-leap=" + std::to_string(*options.offset_leap) : "");
    const auto mark = [&](std::uint32_t founded_with) {
        NewFile marker(*data, std::string(node::kRestoringFile));
        return marker.append(node::encode(node::BackupOrigin{origin, founded_with}))
            .and_then([&marker] { return marker.finish(); });
    };
    auto done = check_unused(options.data_dir).and_then([&] { return mark(0); }).and_then([&] {
        return remove_made(options.data_dir);
    });
    if (!done) {
        return done;
    }
    done = Restorer(chain, options, **data).run().and_then(mark);
    if (!done) {
        (void)remove_made(options.data_dir);  // the marker stays: no hub starts without its data
        return done;
    }
    return (*data)
        ->rename(node::kRestoringFile, node::kRestoredFile)
        .map(power_may_fail)
        .and_then([&] { return (*data)->sync_directory(); })
        .map(power_may_fail)
        .map_error(error_of);
}

}  // namespace causeway::backup
