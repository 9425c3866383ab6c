#include "gateway/admin/backup/new_store.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include "cluster/node/disk_layers.h"
#include "core/wal/posix_disk.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

// The store is not safe on a disk without a byte left, and has three buffers to write.
constexpr std::uint64_t kBufferBytes = 16U << 20;
constexpr std::uint64_t kFreeBytesMin = 4 * kBufferBytes;

}  // namespace

Result<std::unique_ptr<store::Store>> open_store(const std::string& directory, const Fatal& fatal) {
    store::StoreOptions options;
    options.write_buffer_bytes = kBufferBytes;
    options.flush_on_close = false;
    options.fatal = fatal;
    options.layer = node::test_disk_layers().store_layer;
    auto store = store::Store::open(directory, options);
    if (!store) {
        return fail(store.error().message);
    }
    (*store)->stop_waiting();
    return std::move(*store);
}

Result<> NewStore::open(const Fatal& fatal) {
    return wal::make_directory(directory_)
        .map_error(error_of)
        .and_then([this] { return check_space(); })
        .and_then([&] { return open_store(directory_, fatal); })
        .map([this](std::unique_ptr<store::Store> opened) { store_ = std::move(opened); });
}

Result<> NewStore::commit(state::Machine& machine, const state::Kv& kv) const {
    machine.commit();
    return kv.applied() == machine.applied() ? Result<>() : full();
}

// A store that does not wait for space does not wait for word of a flush either.
Result<> NewStore::flush() {
    constexpr int kTries = 1'000;
    for (int i = 0; i < kTries && !store_->status().out_of_space; ++i) {
        if (store_->flush()) {
            return {};
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return full();
}

Result<> NewStore::check_space() const {
    std::error_code unknown;
    const std::uint64_t free_bytes = std::filesystem::space(directory_, unknown).available;
    return unknown || free_bytes >= kFreeBytesMin ? Result<>() : full();
}

tl::unexpected<Error> NewStore::full() const {
    return fail("the disk is full: " + directory_ + " needs room for " + content_ + " and " +
                std::to_string(kFreeBytesMin >> 20) + " MiB more; free some space and try again");
}

}  // namespace causeway::backup
