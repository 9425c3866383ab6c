#include "gateway/admin/backup/refill.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "cluster/members/admission.h"
#include "cluster/members/control_image.h"
#include "cluster/members/identity.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/replica_eraser.h"
#include "cluster/node/disk_layers.h"
#include "core/replica/wal_reader.h"
#include "gateway/admin/backup/files.h"
#include "gateway/admin/backup/survivors.h"

namespace causeway::backup {
namespace {

class Refiller {
public:
    Refiller(const RefillOptions& options, wal::Disk& files) : options_(options), files_(files) {}

    Result<Refilled> run() {
        const auto done =
            read_control()
                .and_then([this] { return open_log(); })
                .and_then([this] { return examine(); })
                .and_then([this] { return check_others(); })
                .and_then([this] { return outcome_.rewritten ? replace_store() : record(); });
        remove_copy();
        return done.map([this] { return outcome_; });
    }

private:
    static tl::unexpected<Error> not_of_one_set(const std::string& why) {
        return fail(
            why +
            "; all sets share that, so refill the whole node: causeway cluster repair --help");
    }

    Result<> read_control() {
        const auto machine = node::read_stored_control_state(files_);
        if (!machine) {
            return not_of_one_set(data_ + "/control cannot be read");
        }
        model_ = machine->model();
        if (model_.level_required > options_.node.level) {
            return fail(node::program_too_old_message("the data in " + data_, model_.level_required,
                                                      options_.node.level));
        }
        // Without a required level, a program could come back that does not know the erasure.
        if (model_.level_required == 0) {
            return fail("the data is too old for this: causeway cluster repair --help");
        }
        return {};
    }

    Result<> open_log() {
        const auto identity = node::read_identity(files_, data_, 1);
        auto folder = open_folder(data_ + "/wal");
        if (!identity || !folder) {
            return not_of_one_set((identity ? folder.error() : identity.error()).message);
        }
        log_folder_ = std::move(*folder);
        wal::LogOptions options = options_.node.log;
        options.log_id = identity->id;
        auto log = wal::Log::open(*log_folder_, options);
        if (!log) {
            const std::string why = "the write-ahead log cannot be used: " + log.error().text();
            return log.error().fault == wal::LogFault::kCorrupt ? not_of_one_set(why) : fail(why);
        }
        log_ = std::move(*log);
        return {};
    }

    // What the store has of a set that the log does not know is half erased, or half copied.
    Result<> examine() {
        for (const wal::GroupSummary& held : log_->groups()) {
            if (held.group &&
                held.group != node::ReplicaEraser::erasure_record_group_of(held.group)) {
                kept_.push_back(held.group);
            }
        }
        if (kept_.empty()) {
            return not_of_one_set("the write-ahead log knows no set");
        }
        auto damage = store::Store::find_damage(store_, kept_);
        if (!damage) {
            return not_of_one_set(damage.error().message);
        }
        outcome_ = {std::move(damage->sets), damage->found};
        for (const GroupId set : options_.also) {
            if (std::ranges::count(kept_, set) == 0) {
                return fail("this node has no replica of set " + std::to_string(set.value()));
            }
            outcome_.given_up.try_emplace(set, "--set names it");
        }
        std::erase_if(kept_, [this](GroupId set) { return outcome_.given_up.contains(set); });
        return {};
    }

    [[nodiscard]] Result<> check_others() const {
        for (const auto& [set, why] : outcome_.given_up) {
            std::string line = "set " + std::to_string(set.value()) + " (" + why + ") ";
            if (model_.nodes.size() == 1) {
                return fail(line.append(
                    "has its only copy here; restore a backup: causeway backup restore --help"));
            }
            if (const auto served = options_.served_elsewhere(set); !served) {
                return fail(
                    line.append("may have its only copy here: ").append(served.error().message));
            }
        }
        return {};
    }

    Result<> record() {
        const std::vector<wal::GroupSummary> groups = log_->groups();
        tl::expected<void, wal::LogError> done;
        for (const auto& item : outcome_.given_up) {
            const auto batch = node::ReplicaEraser::erasure_request_batch(item.first, groups);
            if (!batch) {
                return not_of_one_set(batch.error().message);
            }
            done = done.and_then([&] { return log_->stage(*batch).map([](wal::Epoch) {}); });
        }
        if (done && !outcome_.given_up.empty()) {
            log_->run_jobs();
            done = log_->commit();
        }
        return done ? Result<>() : fail(data_ + "/wal cannot be written: " + done.error().text());
    }

    // The log comes first: a replica whose table is gone must not start as if it had it.
    Result<> replace_store() {
        store::StoreOptions options;
        options.fatal = options_.fatal;
        options.layer = node::test_disk_layers().store_layer;
        remove_copy();
        return store::Store::salvage(store_, kept_, copy_, options)
            .and_then([this] { return record(); })
            .and_then([this]() -> Result<> {
                if (::renameat2(AT_FDCWD, copy_.c_str(), AT_FDCWD, store_.c_str(),
                                RENAME_EXCHANGE) != 0) {
                    const std::string why = std::generic_category().message(errno);
                    return not_of_one_set(store_ + " cannot be replaced: " + why);
                }
                return files_.sync_directory().map_error(error_of);
            });
    }

    void remove_copy() const {
        std::error_code ignored;
        std::filesystem::remove_all(copy_, ignored);
    }

    const RefillOptions& options_;
    wal::Disk& files_;
    const std::string data_ = options_.node.data_dir;
    const std::string store_ = data_ + "/store";
    const std::string copy_ = store_ + std::string{kPartialSuffix};
    control::Model model_;
    std::shared_ptr<wal::Disk> log_folder_;
    std::unique_ptr<wal::Log> log_;
    std::vector<GroupId> kept_;
    Refilled outcome_;
};

}  // namespace

Result<Refilled> refill(const RefillOptions& options) {
    return lock_data(options.node.data_dir).and_then([&options](const auto& files) {
        return Refiller(options, *files).run();
    });
}

}  // namespace causeway::backup
