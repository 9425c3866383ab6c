#include "gateway/program/serve/access/key_source.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <thread>

#include "core/base/secret_file.h"
#include "core/base/text.h"
#include "core/io/text_file.h"
#include "rules/sink/real_path.h"

namespace causeway::root {
namespace {

constexpr std::size_t kKeysTextBytesMax = std::size_t{64} << 10;
constexpr std::chrono::seconds kKeyCommandLimit(30);
constexpr int kKeyCommandPollMs = 10;

bool key_lies_in(const std::string& file, const std::string& folder) {
    std::error_code ignored;
    const auto real = [&ignored](const std::string& path) {
        return std::filesystem::canonical(path, ignored).string();
    };
    return !real(folder).empty() && rules::is_below(real(file), real(folder));
}

Result<std::string> text_of_key_file(const Config& config) {
    const std::string& file = config.sealing.key_file;
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) {
        return fail("cannot read " + file + ": " + std::generic_category().message(errno) +
                    "; put the hub's keys there, or make the first one with `causeway sealing "
                    "new-key " +
                    file + "`");
    }
    if (key_lies_in(file, config.node.data_dir)) {
        return fail(file + " lies in node.data_dir, so whoever has the data would have its key: " +
                    "move it elsewhere");
    }
    if (key_lies_in(file, config.rules.secrets_dir)) {
        return fail(file +
                    " lies in rules_secrets_dir, where rules may read it: move it elsewhere");
    }
    if (std::string fault = secret_file_fault(file, status.st_mode, status.st_uid);
        S_ISREG(status.st_mode) && !fault.empty()) {
        return fail(std::move(fault));
    }
    return io::read_text(file, kKeysTextBytesMax);
}

// The shell gets a process group of its own, so that all it has started can be ended with it.
// Returns 0 or an errno.
int spawn_key_command(const Config& config, int output, pid_t& child) {
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    if (!config.files.folder.empty()) {
        posix_spawn_file_actions_addchdir_np(&files, config.files.folder.c_str());
    }
    posix_spawnattr_t how;
    posix_spawnattr_init(&how);
    sigset_t all;
    sigfillset(&all);
    posix_spawnattr_setsigdefault(&how, &all);
    posix_spawnattr_setflags(&how, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
    std::array<std::string, 3> words{"sh", "-c", config.sealing.key_command};
    const std::array<char*, 4> argv{words[0].data(), words[1].data(), words[2].data(), nullptr};
    const int error = posix_spawn(&child, "/bin/sh", &files, &how, argv.data(), environ);
    posix_spawnattr_destroy(&how);
    posix_spawn_file_actions_destroy(&files);
    return error;
}

// Effect: the child has ended. The end of its output is not waited for, because an agent that it
// has started may keep the pipe.
Result<std::string> output_of_key_command(pid_t child, int output) {
    const auto until = std::chrono::steady_clock::now() + kKeyCommandLimit;
    std::string text;
    int status = 0;
    for (bool ended = false; !ended;) {
        std::this_thread::sleep_for(std::chrono::milliseconds(kKeyCommandPollMs));
        ended = ::waitpid(child, &status, WNOHANG) != 0;
        std::array<char, 4096> piece{};
        for (pollfd ready{output, POLLIN, 0};
             text.size() <= kKeysTextBytesMax && ::poll(&ready, 1, 0) > 0;) {
            const ssize_t size = ::read(output, piece.data(), piece.size());
            if (size <= 0) {
                break;
            }
            text.append(piece.data(), static_cast<std::size_t>(size));
        }
        const bool late = std::chrono::steady_clock::now() >= until;
        if (!ended && (late || text.size() > kKeysTextBytesMax)) {
            ::kill(-child, SIGKILL);
            ::waitpid(child, &status, 0);
            return fail(late ? "it did not end within 30 s, and must not ask questions"
                             : "it prints more than 64 KiB, and must print only the keys");
        }
    }
    if (status != 0) {
        return fail((WIFEXITED(status)
                         ? "it ended with status " + std::to_string(WEXITSTATUS(status))
                         : "it ended by signal " + std::to_string(WTERMSIG(status))) +
                    "; run it as the hub's user to see why");
    }
    return decode_text(std::move(text));
}

Result<std::string> text_of_key_command(const Config& config) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return fail("it cannot be started: " + std::generic_category().message(errno));
    }
    pid_t child = 0;
    const int error = spawn_key_command(config, ends[1], child);
    ::close(ends[1]);
    auto text = error == 0
                    ? output_of_key_command(child, ends[0])
                    : fail("/bin/sh cannot be started: " + std::generic_category().message(error));
    ::close(ends[0]);
    return text;
}

Result<std::vector<keyring::Key>> keys_from(const std::string& source,
                                            const Result<std::string>& text,
                                            const std::string& file = "") {
    if (!text) {
        return fail(source + ": " + text.error().message);
    }
    return keyring::parse_keys(*text).map_error([&](const Error& error) {
        return Error{source + ": " + (file.empty() ? "" : file + ": ") + error.message};
    });
}

}  // namespace

Result<std::vector<keyring::Key>> read_sealing_keys(const Config& config) {
    const SealingConfig& sealing = config.sealing;
    if (!sealing.key_file.empty()) {
        return keys_from("sealing.key_file", text_of_key_file(config), sealing.key_file);
    }
    if (!sealing.key_command.empty()) {
        return keys_from("sealing.key_command", text_of_key_command(config));
    }
    const bool named = !sealing.key_env.empty();
    const std::string name = named ? sealing.key_env : kSealingVariable;
    const char* value = std::getenv(name.c_str());
    if (value != nullptr && *value != '\0') {
        return keys_from("the variable " + name, decode_text(value));
    }
    if (named) {
        // Somebody may have written the key itself there, so the name is not repeated.
        return fail(
            "sealing.key_env: the variable that it names is not set: set it to the hub's keys");
    }
    return std::vector<keyring::Key>();
}

}  // namespace causeway::root
