#include "gateway/program/cli/shared/standard_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <iostream>
#include <system_error>

namespace causeway::root {
namespace {

// Some file systems of a network say only at a close that there is no room.
bool closes() {
    const int copy = ::dup(STDOUT_FILENO);
    return copy < 0 || ::close(copy) == 0;
}

}  // namespace

void hold_standard_streams() {
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (::fcntl(stream, F_GETFD) < 0) {
            // Takes the lowest number that is free, which is this one, and keeps it.
            static_cast<void>(::open("/dev/null", O_RDWR));  // NOLINT(android-cloexec-open)
        }
    }
}

std::string output_fault() {
    errno = 0;
    std::cout.flush();
    if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0 && !std::cout.fail() && closes()) {
        return "";
    }
    const std::string why = errno == 0 ? "an error" : std::generic_category().message(errno);
    return "cannot write standard output: " + why;
}

int end_output(std::string_view to_do) {
    const std::string fault = output_fault();
    if (fault.empty()) {
        return 0;
    }
    std::cerr << fault << (to_do.empty() ? "" : "; ") << to_do << "\n";
    return 2;
}

}  // namespace causeway::root
