// The whole terminal for a live view. It is given back as it was at the end, also after Ctrl-C or
// SIGTERM, and for as long as Ctrl-Z suspends the program. One at a time; main thread.
#pragma once

#include <termios.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace causeway::root {

class Screen {
public:
    // Whether standard output is a terminal that can show a full-screen view.
    [[nodiscard]] static bool possible();

    // Returns the lines for a width of `columns`. What does not fit is cut off.
    using Content = std::function<std::vector<std::string>(std::size_t columns)>;
    explicit Screen(Content content);
    ~Screen();
    Screen(const Screen&) = delete;
    Screen& operator=(const Screen&) = delete;

    void draw() const;
    // Effect: follows keys, signals and the terminal's size. False: the person wants to leave.
    [[nodiscard]] bool attend();

private:
    void enter();
    void leave();

    Content content_;
    std::optional<termios> before_;  // nothing: standard input is no terminal
};

}  // namespace causeway::root
