#include "gateway/program/cli/watch/screen.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string_view>
#include <utility>

#include "gateway/program/cli/shared/harmless_output.h"

namespace causeway::root {
namespace {

constexpr std::array kScreenSignals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH};

volatile std::sig_atomic_t screen_left = 0;
volatile std::sig_atomic_t screen_suspended = 0;
volatile std::sig_atomic_t screen_resized = 0;

void on_screen_signal(int number) {
    if (number == SIGWINCH) {
        screen_resized = 1;
    } else if (number == SIGTSTP) {
        screen_suspended = 1;
    } else {
        screen_left = 1;
    }
}

}  // namespace

bool Screen::possible() {
    const char* term = std::getenv("TERM");
    return ::isatty(STDOUT_FILENO) == 1 && term != nullptr && std::string_view{term} != "dumb";
}

Screen::Screen(Content content) : content_(std::move(content)) { enter(); }

Screen::~Screen() { leave(); }

void Screen::enter() {
    for (const int number : kScreenSignals) {
        std::signal(number, on_screen_signal);
    }
    if (termios keys{}; ::tcgetattr(STDIN_FILENO, &keys) == 0) {
        before_ = keys;
        keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
        keys.c_cc[VMIN] = 0;  // a read does not wait
        keys.c_cc[VTIME] = 0;
        ::tcsetattr(STDIN_FILENO, TCSANOW, &keys);
    }
    // The other screen, no cursor, no wrapping.
    std::cout << unfiltered("\033[?1049h\033[?25l\033[?7l");
    draw();
}

void Screen::leave() {
    std::cout << unfiltered("\033[?7h\033[?25h\033[?1049l") << std::flush;
    if (before_) {
        ::tcsetattr(STDIN_FILENO, TCSANOW, &*before_);
    }
    for (const int number : kScreenSignals) {
        std::signal(number, SIG_DFL);
    }
}

void Screen::draw() const {
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col == 0) {
        size = {24, 80, 0, 0};
    }
    std::vector<std::string> lines = content_(size.ws_col);
    if (lines.size() > size.ws_row) {
        lines[size.ws_row - 1U] = "… `causeway top --once` shows the rest";
    }
    lines.resize(size.ws_row);
    std::string frame = unfiltered("\033[H");
    for (const std::string& line : lines) {
        frame.append(unfiltered("\033[K")).append(line).append("\n");
    }
    frame.pop_back();
    std::cout << frame << std::flush;
}

bool Screen::attend() {
    if (screen_suspended != 0) {
        screen_suspended = 0;
        leave();
        std::raise(SIGTSTP);
        enter();
    }
    if (screen_resized != 0) {
        screen_resized = 0;
        draw();
    }
    for (char key = 0; before_ && screen_left == 0 && ::read(STDIN_FILENO, &key, 1) == 1;) {
        if (key == 'q') {
            screen_left = 1;
        }
    }
    return screen_left == 0;
}

}  // namespace causeway::root
