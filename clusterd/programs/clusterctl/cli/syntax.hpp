// The command line as the verbs describe it: CLI11 (ADR 0007) behind plain functions that carry its names. Its header costs 8 s of compiling a file;
// only those include it that read the whole line (command_line, complete, the man pages).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace clusterd::tool {

// An option or argument; a handle, valid as long as the command line.
class Argument {
public:
    explicit Argument(CLI::Option* option) : option_(option) {}
    Argument const& type_name(std::string const& name) const;  // what stands for its value in the help; completion goes by it
    Argument const& required() const;
    Argument const& capture_default_str() const;  // the help shows the value that it has now
    Argument const& expected(int least, int most) const;
    Argument const& excludes(Argument const& other) const;
    Argument const& needs(Argument const& other) const;
    Argument const& range(std::int64_t least, std::int64_t most) const;
    Argument const& internal() const;  // The help and the completion leave it out.
    bool given() const;  // once the line is read

private:
    CLI::Option* option_;
};

// A verb, or the whole line; a handle, too.
class Syntax {
public:
    explicit Syntax(CLI::App& app) : app_(&app) {}
    Syntax add_subcommand(std::string const& name, std::string const& help) const;
    void require_subcommand() const;
    Syntax const& internal() const;  // The help and the completion leave it out.
    bool has_subcommand() const;  // was one given?
    // `--name` is an option, NAME an argument. What is given is put into the variable, which outlives the command line.
    Argument add_option(std::string const& name, std::string& value, std::string const& help) const;
    Argument add_option(std::string const& name, std::vector<std::string>& values, std::string const& help) const;
    Argument add_option(std::string const& name, int& value, std::string const& help) const;
    Argument add_option(std::string const& name, unsigned& value, std::string const& help) const;
    Argument add_option(std::string const& name, std::uint64_t& value, std::string const& help) const;
    Argument add_option(std::string const& name, std::optional<std::uint64_t>& value, std::string const& help) const;
    Argument add_flag(std::string const& name, bool& value, std::string const& help) const;
    void callback(std::function<void()> called) const;  // where the verb was given
    void footer(std::string const& text) const;
    [[noreturn]] static void misses(std::string const& argument);  // for a callback: a usage error

private:
    CLI::App* app_;
};

}  // namespace clusterd::tool
