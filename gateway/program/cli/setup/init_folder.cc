#include "gateway/program/cli/setup/init_folder.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "certs/files.h"
#include "certs/issue.h"
#include "certs/issuer.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/io/loopback.h"
#include "core/wal/posix_disk.h"
#include "gateway/access/auth/password.h"
#include "gateway/access/tokens/token.h"
#include "gateway/admin/api/documents/secrets.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

constexpr int kInitCrlDays = 3650;
constexpr std::size_t kInitOwnNamesMax = 16;

bool init_exists(const fs::path& path) {
    std::error_code ignored;
    return fs::exists(fs::symlink_status(path, ignored));
}

// The name and the IPv4 addresses by which a network knows this machine.
std::vector<std::string> init_own_names() {
    std::vector<std::string> names;
    std::array<char, 256> text{};
    if (::gethostname(text.data(), text.size() - 1) == 0 && auth::is_name(text.data()) &&
        std::string_view(text.data()).find(':') == std::string_view::npos) {
        names.emplace_back(text.data());
    }
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) {
        return names;
    }
    for (const ifaddrs* one = all; one != nullptr && names.size() < kInitOwnNamesMax;
         one = one->ifa_next) {
        const auto* address = reinterpret_cast<const sockaddr_in*>(one->ifa_addr);
        if (address != nullptr && one->ifa_addr->sa_family == AF_INET &&
            ::inet_ntop(AF_INET, &address->sin_addr, text.data(), INET_ADDRSTRLEN) != nullptr &&
            !io::is_loopback(text.data())) {
            names.emplace_back(text.data());
        }
    }
    ::freeifaddrs(all);
    return names;
}

Result<> init_make_folder(const fs::path& path) {
    const auto made = wal::make_directory(path.string());
    return made ? Result<>() : fail(made.error().message);
}

Result<> init_write(const fs::path& path, const std::string& text, unsigned mode) {
    return certs::write_file(path.string(), text, {mode, false});
}

Result<> init_move(const fs::path& from, const fs::path& to) {
    std::error_code error;
    fs::rename(from, to, error);
    if (error || !certs::sync_folder_of(to.string())) {
        return fail(to.string() + ": cannot be written" + (error ? ": " + error.message() : ""));
    }
    return {};
}

// Effect: the plan has its secrets, and `fresh` the CAs, the clients' certificates and the token.
Result<> init_credentials(InitPlan& plan, const fs::path& fresh) {
    const std::string ca = (fresh / "certs").string();
    certs::CaOptions authority;
    authority.common_name = "Causeway CA " + to_hex(crypto::random_bytes(4));
    const auto made =
        certs::init_ca(ca, authority)
            .and_then([&ca](const auto&) { return certs::write_crl(ca, kInitCrlDays); })
            .and_then([&ca](const auto&) { return certs::make_issuer(ca + "/issuers", ca, {}); });
    if (!made) {
        return tl::unexpected(made.error());
    }
    for (InitLogin& login : plan.logins) {
        if (plan.options.passwords) {
            login.password =
                auth::generated_password(crypto::random_bytes(auth::kGeneratedPasswordRandomBytes));
            login.hash = auth::hash_generated_password(login.password);
        }
        if (plan.options.certificates) {
            const auto issued = certs::issue_device(ca, login.user);
            if (!issued) {
                return fail("the certificate of " + login.user + ": " + issued.error().message);
            }
            login.certificate = "certs/devices/" + fs::path(issued->certificate).stem().string();
        }
    }
    plan.token = access::token_text(to_hex(crypto::random_bytes(access::kTokenIdBytes / 2)),
                                    crypto::random_bytes(access::kTokenSecretBytes));
    return init_write(fresh / "admin-token", plan.token + "\n", 0600);
}

// Effect: a node of a cluster has all that it needs of the CA's folder, and never the CA's key.
Result<> init_node_certificates(const InitNode& node, const fs::path& ca, const fs::path& own) {
    const auto issued = certs::issue_node(ca.string(), node.name, {node.address.host});
    if (!issued) {
        return tl::unexpected(issued.error());
    }
    std::vector<fs::path> copied{"ca.crt", "ca.crl"};
    for (const std::string& file : certs::issuer_files((ca / "issuers").string())) {
        copied.push_back("issuers" / fs::path(file).filename());
    }
    Result<> done = init_make_folder(own / "issuers");
    for (const fs::path& name : copied) {
        const unsigned mode = name.extension() == ".key" ? 0600 : 0644;
        done = done.and_then([&] { return certs::read_file((ca / name).string(), "file"); })
                   .and_then(
                       [&](const std::string& pem) { return init_write(own / name, pem, mode); });
    }
    return done.and_then([&] { return init_move(ca / "server.crt", own / "server.crt"); })
        .and_then([&] { return init_move(ca / "server.key", own / "server.key"); })
        .and_then([&] { return init_move(issued->certificate, own / "node.crt"); })
        .and_then([&] { return init_move(issued->private_key, own / "node.key"); });
}

Result<> init_node_files(const InitPlan& plan, const InitNode& node, const fs::path& fresh) {
    const fs::path folder = fresh / node.name;
    if (const auto issued = certs::issue_server((fresh / "certs").string(), node.certified);
        !issued) {
        return fail("--host, --bind or --nodes: " + issued.error().message);
    }
    const std::string config = init_config_text(plan, node);
    if (const auto parsed = parse_config("the options give a wrong configuration", config);
        !parsed) {
        return tl::unexpected(parsed.error());
    }
    return init_make_folder(folder / "rules")
        .and_then([&] {
            return node.name.empty()
                       ? Result<>()
                       : init_node_certificates(node, fresh / "certs", folder / "certs");
        })
        .and_then(
            [&] { return init_write(folder / "bootstrap.json", init_bootstrap_text(plan), 0600); })
        .and_then([&] { return init_write(folder / "causeway.json", config, 0644); });
}

// What goes into the folder. The last is what is_initialized() looks for.
std::vector<std::string> init_entries(const InitPlan& plan, const fs::path& dir) {
    std::vector<std::string> entries{"certs", "admin-token", "env"};
    if (plan.nodes.size() > 1) {
        for (auto node = plan.nodes.rbegin(); node != plan.nodes.rend(); ++node) {
            entries.push_back(node->name);
        }
        return entries;
    }
    if (!init_exists(dir / "rules")) {
        entries.emplace_back("rules");
    }
    entries.insert(entries.end(), {"bootstrap.json", "causeway.json"});
    return entries;
}

Result<> init_check_free(const fs::path& dir, const std::vector<std::string>& entries) {
    if (is_initialized(dir.string())) {
        return fail(dir.string() + " has a configuration already; name another folder");
    }
    for (const fs::path& data : {dir, dir / "data"}) {
        if (init_exists(data / "identity")) {
            return fail(data.string() +
                        " holds the data of a hub; put its configuration back, or name another "
                        "folder");
        }
    }
    for (const std::string& entry : entries) {
        if (init_exists(dir / entry)) {
            return fail((dir / entry).string() +
                        " is there already; move it away, or name another folder");
        }
    }
    return {};
}

// Precondition: this process has the folder's lock.
Result<> init_fill(InitPlan& plan, const fs::path& dir) {
    const std::vector<std::string> entries = init_entries(plan, dir);
    const fs::path fresh = dir / ".init-unfinished";
    std::error_code ignored;
    fs::remove_all(fresh, ignored);
    const std::string env = init_env_text(plan, fs::weakly_canonical(dir, ignored).string());
    Result<> done = init_check_free(dir, entries)
                        .and_then([&] { return init_make_folder(fresh); })
                        .and_then([&] { return init_credentials(plan, fresh); })
                        .and_then([&] { return init_write(fresh / "env", env, 0644); });
    for (const InitNode& node : plan.nodes) {
        done = done.and_then([&] { return init_node_files(plan, node, fresh); });
    }
    if (plan.nodes.size() >
        1) {  // The issuer's key stays only with the nodes, like their own keys.
        fs::remove_all(fresh / "certs" / "issuers", ignored);
    }
    for (const std::string& entry : entries) {
        done = done.and_then([&] { return init_move(fresh / entry, dir / entry); });
    }
    fs::remove_all(fresh, ignored);
    return done;
}

}  // namespace

bool is_initialized(const std::string& dir) {
    return init_exists(fs::path(dir) / "causeway.json") ||
           init_exists(fs::path(dir) / "n1" / "causeway.json");
}

bool may_show_secrets(int descriptor) { return ::isatty(descriptor) == 1 && ::getpid() != 1; }

Result<InitPlan> initialize_folder(InitOptions options) {
    if (options.hosts.empty() && options.nodes.empty() && !io::is_loopback(options.bind)) {
        options.hosts = init_own_names();
    }
    auto plan = plan_init(std::move(options));
    if (!plan) {
        return plan;
    }
    const std::string dir = plan->options.dir;
    const bool is_new = !init_exists(dir);
    if (const auto made = init_make_folder(dir); !made) {
        return tl::unexpected(made.error());
    }
    if (::access(dir.c_str(), W_OK | X_OK) != 0) {
        return fail(dir + " cannot be written by user " + std::to_string(::geteuid()) +
                    "; give it to that user, or name another folder");
    }
    const auto lock = certs::FolderLock::take(dir);
    if (!lock) {
        return tl::unexpected(lock.error());
    }
    if (const auto filled = init_fill(*plan, dir); !filled) {
        if (is_new) {
            ::rmdir(dir.c_str());
        }
        return tl::unexpected(filled.error());
    }
    return plan;
}

void close_secrets_to_group(const std::string& dir) {
    std::vector<fs::path> secrets{fs::path(dir) / "bootstrap.json", fs::path(dir) / "admin-token"};
    std::error_code error;
    for (fs::recursive_directory_iterator at(fs::path(dir) / "certs", error), end;
         !error && at != end; at.increment(error)) {
        if (at->path().extension() == ".key") {
            secrets.push_back(at->path());
        }
    }
    for (const fs::path& path : secrets) {
        struct stat file{};
        if (::lstat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) &&
            file.st_uid == ::geteuid() && file.st_uid != 0) {
            // If this fails, the file is refused with its remedy when it is read.
            fs::permissions(path, fs::perms::group_all, fs::perm_options::remove, error);
        }
    }
}

}  // namespace causeway::root
