// The store of a data directory that a command builds while no hub runs there. It waits for the
// disk, but not for space on it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/state/machine.h"
#include "core/store/store.h"

namespace causeway::backup {

// Called on any thread when the disk has failed. It must end the process.
using Fatal = std::function<void(const std::string& line)>;

// Effect: opens the store in `directory`, or makes it. It does not flush when it is closed.
Result<std::unique_ptr<store::Store>> open_store(const std::string& directory, const Fatal& fatal);

// A store that is being built. Every error that this class itself makes says that the disk is full.
class NewStore {
public:
    // `content` names what the store is to hold, for the error about a full disk.
    NewStore(std::string directory, std::string content)
        : directory_(std::move(directory)), content_(std::move(content)) {}

    Result<> open(const Fatal& fatal);
    // Precondition: open() has succeeded.
    store::Store* operator->() { return store_.get(); }

    // Call this before each piece that is written.
    [[nodiscard]] Result<> check_space() const;
    // `kv` is the table of `machine`.
    Result<> commit(state::Machine& machine, const state::Kv& kv) const;
    // Effect: what was committed is durable.
    Result<> flush();
    [[nodiscard]] tl::unexpected<Error> full() const;

private:
    std::string directory_;
    std::string content_;
    std::unique_ptr<store::Store> store_;
};

}  // namespace causeway::backup
