// The CAs of a PEM file, parsed once for all loops and on a thread of their own. libcurl would
// parse the file for each new connection, which takes a loop 30 ms for the system's. Its own cache
// does not help: it is off beside a folder of CAs, and does not see that the file has changed.
// Internal to core/curl.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

struct ssl_ctx_st;
struct x509_st;

namespace causeway::curl {

// The CAs that a file held at one time. Immutable; any thread may use it.
class Authorities {
public:
    // Effect: reads and parses the file, and so blocks.
    explicit Authorities(const std::string& path);

    // Empty if the file was good.
    [[nodiscard]] const std::string& error() const { return error_; }
    // Effect: `context` trusts these CAs in addition to its own. False: the file was not good.
    [[nodiscard]] bool add_to(ssl_ctx_st& context) const;

private:
    std::vector<std::unique_ptr<x509_st, void (*)(x509_st*)>> certificates_;
    std::string error_;
};

// Tracks changes of one CA file. Any thread. The destructor waits for a read in progress.
class AuthorityFile {
public:
    // Returns the instance that all users of `path` share.
    static std::shared_ptr<AuthorityFile> of(const std::string& path);
    explicit AuthorityFile(std::string path) : path_(std::move(path)) {}

    // Returns what the file holds now, which costs a stat(). Null: it is being read, ask again.
    [[nodiscard]] std::shared_ptr<const Authorities> current();

private:
    using Clock = std::chrono::steady_clock;

    const std::string path_;
    std::mutex mutex_;   // Guards what follows.
    std::string stamp_;  // of the file, before the last reading began
    std::future<std::shared_ptr<const Authorities>> reading_;
    std::shared_ptr<const Authorities> read_;
    Clock::time_point read_at_;
};

// Returns the file of CAs that libcurl was built to use. Empty: it has none. An archive's libcurl
// was built for another system, so scripts/packaging/launcher names the file in a variable.
[[nodiscard]] std::string system_ca_file();

}  // namespace causeway::curl
