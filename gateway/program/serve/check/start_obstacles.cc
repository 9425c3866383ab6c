#include "gateway/program/serve/check/start_obstacles.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <system_error>
#include <utility>

#include <nlohmann/json.hpp>

#include "cluster/backup/backup_origin.h"
#include "cluster/members/admission.h"
#include "cluster/members/level_mark.h"
#include "cluster/node/data_fit.h"
#include "core/io/processors.h"
#include "core/io/text_file.h"
#include "core/wal/disk.h"
#include "gateway/program/config/bindings.h"
#include "gateway/program/serve/check/missing_rights.h"
#include "gateway/program/serve/process/disk_trouble.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

constexpr std::size_t kSmallFileBytesMax = std::size_t{64} << 10;
constexpr std::uint64_t kFreeBytesMin = 8U << 20;  // as cluster/node/runtime.cc asks

tl::unexpected<wal::DiskError> only_read() {
    return tl::unexpected(wal::DiskError{wal::DiskFault::kIo, EROFS, "a check only reads"});
}

class FileCopy final : public wal::DiskFile {
public:
    explicit FileCopy(std::istream& in) : bytes_(std::istreambuf_iterator<char>(in), {}) {}
    wal::DiskResult<std::size_t> read(std::uint64_t offset, char* out, std::size_t size) override {
        return bytes_.copy(out, size, std::min<std::size_t>(offset, bytes_.size()));
    }
    wal::DiskResult<std::uint64_t> size() override { return bytes_.size(); }
    wal::DiskResult<> write(std::uint64_t, std::string_view) override { return only_read(); }
    wal::DiskResult<> allocate(std::uint64_t) override { return only_read(); }
    wal::DiskResult<> sync() override { return only_read(); }

private:
    std::string bytes_;
};

// The small files of a data directory, without its lock. A hub replaces each of them in one step.
class UnlockedFiles final : public wal::Disk {
public:
    explicit UnlockedFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}
    wal::DiskResult<std::shared_ptr<wal::DiskFile>> open(std::string_view name) override {
        const std::filesystem::path path = folder_ / name;
        std::error_code ignored;
        std::ifstream in(path, std::ios::binary);
        if (!in || !std::filesystem::is_regular_file(path, ignored)) {
            const bool there = std::filesystem::exists(path, ignored);
            return tl::unexpected(
                wal::DiskError{there ? wal::DiskFault::kIo : wal::DiskFault::kNotFound, 0,
                               path.string() + " cannot be read"});
        }
        return std::make_shared<FileCopy>(in);
    }
    wal::DiskResult<std::vector<std::string>> list() override { return only_read(); }
    wal::DiskResult<std::shared_ptr<wal::DiskFile>> create(std::string_view) override {
        return only_read();
    }
    wal::DiskResult<> rename(std::string_view, std::string_view) override { return only_read(); }
    wal::DiskResult<> remove(std::string_view) override { return only_read(); }
    wal::DiskResult<> sync_directory() override { return only_read(); }
    wal::DiskResult<std::uint64_t> free_bytes() override { return only_read(); }

private:
    std::filesystem::path folder_;
};

// Of the folder, or of the one in which it would be made.
Result<std::uint64_t> free_bytes_for(const std::string& folder) {
    std::error_code error;
    std::filesystem::path there = std::filesystem::absolute(folder, error);
    while (!exists(std::filesystem::symlink_status(there, error)) && there.has_relative_path()) {
        there = there.parent_path();
    }
    if (!std::filesystem::exists(there, error)) {
        return fail(there.string() + " leads nowhere: mount or make what it leads to");
    }
    const std::filesystem::space_info space = std::filesystem::space(there, error);
    if (!error && space.available < kFreeBytesMin) {
        return fail(folder + " cannot be " + (space.capacity == 0 ? "made" : "used") + ": " +
                    there.string() + " has " + std::to_string(space.available) +
                    " bytes free, and a start takes 8 MiB; free some, or choose another folder");
    }
    return space.available;
}

Result<> check_contents(const Config& config) {
    node::NodeOptions options = config.node;
    const std::string& folder = options.data_dir;
    if (const auto mark =
            io::read_text(folder + "/" + std::string(node::kLevelFileName), kSmallFileBytesMax)) {
        if (const auto level = node::check_level_file(*mark, folder, program_level()); !level) {
            return tl::unexpected(level.error());
        }
    }
    const auto origin = node::read_backup_origin(folder);
    if (!origin) {
        return tl::unexpected(origin.error());
    }
    options.sets = origin->backup_id.empty() ? sets_to_open(options) : origin->founding_set_count;
    UnlockedFiles files(folder);
    return node::check_data_directory(options, !config.tls.link.certificate.empty(), files);
}

void look_at_data(const Config& config, std::vector<Obstacle>& out) {
    if (std::string closed = missing_rights_to_data(config.node.data_dir); !closed.empty()) {
        out.push_back({"data", std::move(closed)});
        return;
    }
    const auto free = free_bytes_for(config.node.data_dir);
    if (!free) {
        out.push_back({"data", free.error().message});
    } else if (*free < config.node.disk_reserve_bytes) {
        out.push_back({"data",
                       std::to_string(*free >> 20U) +
                           " MiB are free, which is less than store.disk_reserve_bytes, so "
                           "publishes would be refused",
                       false});
    }
    if (const auto good = check_contents(config); !good) {
        out.push_back({"data", good.error().message});
    }
}

bool has_running_hub(const std::string& data_dir) {
    const int fd = ::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == EACCES;  // nobody can say
    }
    const bool locked = ::flock(fd, LOCK_SH | LOCK_NB) != 0;
    ::close(fd);
    return locked;
}

// Whether the hub that runs has the port. ports.json lacks that of the links, and is written late.
bool may_be_own_port(const Binding& binding, const std::string& data_dir) {
    const auto text = io::read_text(data_dir + "/ports.json", kSmallFileBytesMax);
    const nlohmann::json ports = nlohmann::json::parse(text.value_or(""), nullptr, false).flatten();
    const auto is_it = [&](const nlohmann::json& port) { return port == binding.address.port; };
    return binding.of_links || !text || std::any_of(ports.begin(), ports.end(), is_it);
}

// errno of binding as a listener does; 0: it works. A socket that does not listen keeps nobody out.
int try_binding(const addrinfo& address) {
    const int fd = ::socket(address.ai_family, address.ai_socktype | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno;
    }
    const int yes = 1;
    const int no = 0;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof(no));
    const int why = ::bind(fd, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
    ::close(fd);
    return why;
}

// Effect: the host becomes the address that a start would take.
void look_at_binding(Binding& binding, const std::string& data_dir, std::vector<Obstacle>& out) {
    const std::string cannot = "cannot listen on " + binding.address.text() + ": ";
    addrinfo hints{};
    hints.ai_socktype = binding.is_udp ? SOCK_DGRAM : SOCK_STREAM;
    hints.ai_flags = AI_PASSIVE;
    addrinfo* found = nullptr;
    if (const int why = ::getaddrinfo(binding.address.host.c_str(),
                                      std::to_string(binding.address.port).c_str(), &hints, &found);
        why != 0) {
        out.push_back(
            {binding.key, cannot + ::gai_strerror(why) + "; name an address of this machine"});
        return;
    }
    const int why = try_binding(*found);
    if (std::array<char, NI_MAXHOST> host{};
        ::getnameinfo(found->ai_addr, found->ai_addrlen, host.data(), host.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0) {
        binding.address.host = host.data();
    }
    ::freeaddrinfo(found);
    if (why == EACCES) {  // a service is given that right, and whoever checks for it is not
        out.push_back({binding.key,
                       cannot + "a port below 1024 takes CAP_NET_BIND_SERVICE, which "
                                "this command does not have",
                       false});
    } else if (why == EADDRINUSE) {
        if (!has_running_hub(data_dir) || !may_be_own_port(binding, data_dir)) {
            out.push_back({binding.key, cannot +
                                            "address already in use, and not by the hub of this "
                                            "data directory; `ss -l" +
                                            (binding.is_udp ? "u" : "t") +
                                            "np` names the program"});
        }
    } else if (why != 0) {
        out.push_back({binding.key, cannot + std::generic_category().message(why) +
                                        "; name an address of this machine"});
    }
}

}  // namespace

int add_remedy(const Config& config, int status, std::string& line) {
    if (const std::string remedy = remedy_for_shortage(line); !remedy.empty()) {
        status = kExitNotNow;
        line += "; " + remedy;
    } else if (const std::string rights = missing_rights(config);
               status != kExitConfiguration && !rights.empty()) {
        status = kExitConfiguration;
        line += "; " + rights;
    } else if (line.ends_with("address already in use")) {
        line +=
            "; stop the program that has the port (`ss -ltnp` names it), or choose another "
            "port in the configuration";
    }
    return status;
}

std::uint32_t sets_to_open(const node::NodeOptions& options) {
    if (options.sets != 0) {
        return options.sets;
    }
    UnlockedFiles files(options.data_dir);
    const auto stored = node::read_stored_control_state(files);
    return stored && stored->model().sets != 0 ? control::founding_sets(stored->model())
                                               : lanes_for(io::usable_processors());
}

std::vector<Obstacle> start_obstacles(const Config& config) {
    std::vector<Obstacle> found;
    look_at_data(config, found);
    std::vector<Binding> bindings = bindings_of(config);
    for (Binding& binding : bindings) {
        look_at_binding(binding, config.node.data_dir, found);
    }
    if (std::string twice = port_given_twice(bindings); !twice.empty()) {
        found.push_back({"configuration", std::move(twice)});
    }
    return found;
}

}  // namespace causeway::root
