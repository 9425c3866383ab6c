#include "gateway/program/serve/check/missing_rights.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "gateway/program/config/bindings.h"
#include "gateway/program/serve/process/data_folder.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

// errno of what keeps this process from using it; 0: nothing, or it is not there.
int why_closed(const fs::path& path, int use) {
    return ::faccessat(AT_FDCWD, path.c_str(), use, AT_EACCESS) == 0 || errno == ENOENT ? 0 : errno;
}

std::string remedy(const fs::path& closed, const fs::path& folder) {
    const std::string user = std::to_string(::geteuid());
    struct stat status{};
    if (::stat(folder.c_str(), &status) != 0 && errno == ENOENT) {
        return "; make the folder: install -d -m 700 -o " + user + " " + folder.string();
    }
    if (::stat(closed.c_str(), &status) != 0 || status.st_uid == ::geteuid()) {
        return {};
    }
    return "; it belongs to user " + std::to_string(status.st_uid) + ", and the hub runs as user " +
           user + ": chown -R " + user + " " + folder.string();
}

std::string closed_data(const fs::path& folder) {
    std::error_code error;
    fs::path there = fs::absolute(folder, error);
    while (!fs::exists(there, error) && there.has_relative_path()) {
        there = there.parent_path();
    }
    if (!fs::is_directory(there, error)) {
        return there.string() + " is not a folder: choose another data directory";
    }
    constexpr int kFile = R_OK | W_OK;
    constexpr int kFolder = kFile | X_OK;
    std::vector<std::pair<fs::path, int>> needed{
        {there, fs::exists(folder, error) ? kFolder : W_OK | X_OK}};
    for (const char* part : {"wal", "store", "audit"}) {
        needed.emplace_back(folder / part, kFolder);
    }
    for (const char* file : {"identity", "membership", "control"}) {
        needed.emplace_back(folder / file, kFile);
    }
    for (fs::path& file : files_in(folder / "wal")) {
        needed.emplace_back(std::move(file), kFile);
    }
    for (const auto& [path, use] : needed) {
        if (const int why = why_closed(path, use); why != 0) {
            return path.string() + " cannot be used: " + std::generic_category().message(why) +
                   remedy(path, folder);
        }
    }
    return {};
}

bool is_refused(const Endpoint& address) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_PASSIVE;
    addrinfo* found = nullptr;
    if (address.port == 0 ||
        ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) !=
            0) {
        return false;
    }
    const int fd = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool refused =
        fd >= 0 && ::bind(fd, found->ai_addr, found->ai_addrlen) != 0 && errno == EACCES;
    if (fd >= 0) {
        ::close(fd);
    }
    ::freeaddrinfo(found);
    return refused;
}

}  // namespace

std::string missing_rights_to_data(const std::string& data_dir) { return closed_data(data_dir); }

std::string missing_rights(const Config& config) {
    if (std::string closed = closed_data(config.node.data_dir); !closed.empty()) {
        return closed;
    }
    for (const Binding& binding : bindings_of(config)) {
        const Endpoint& address = binding.address;
        if (is_refused(address)) {
            return "this user may not listen on " + address.text() +
                   ": a port below 1024 takes CAP_NET_BIND_SERVICE";
        }
    }
    return {};
}

}  // namespace causeway::root
