// The sealing keys of a running hub. They are read at the start and again when they may have
// changed. Keys that cannot open the data are refused, like any other broken file. Main thread.
#pragma once

#include <future>
#include <memory>
#include <string>
#include <vector>

#include "core/keyring/keyring.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class SealingKeys {
public:
    // `config` must outlive this object.
    explicit SealingKeys(const Config& config) : config_(config) {}

    // Effect: the ring has the keys, and follows the agreement in the data directory, which is only
    // read. Errors, one line: the keys cannot be read, or do not open that data.
    Result<> open();
    // Whether open() failed in running the key command, whose service may be back soon.
    [[nodiscard]] bool may_open_later() const {
        return !read_ && !config_.sealing.key_command.empty();
    }
    // Effect: reads a file again. With `always` a command is run again too, on a thread of its own,
    // and a later call takes its keys.
    void refresh(bool always);

    [[nodiscard]] const std::shared_ptr<keyring::Keyring>& ring() const { return ring_; }
    [[nodiscard]] Standing standing() const;
    // One sentence on what a start does with the secrets. Precondition: open() has succeeded.
    [[nodiscard]] std::string outlook() const;
    // The folders of the data directory that the hub does not read, and that may hold secrets.
    [[nodiscard]] std::vector<std::string> leftovers() const;

private:
    using Keys = Result<std::vector<keyring::Key>>;

    const Config& config_;
    std::shared_ptr<keyring::Keyring> ring_ = std::make_shared<keyring::Keyring>();
    Keys read_;
    std::future<Keys> command_;
    bool run_command_ = false;
    bool from_regular_file_ = false;  // Keys from a pipe cannot be read again.
    std::string fault_;
};

}  // namespace causeway::root
