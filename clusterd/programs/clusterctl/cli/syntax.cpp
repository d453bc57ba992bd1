// See syntax.hpp.
#include "clusterd/programs/clusterctl/cli/syntax.hpp"

#include <CLI/CLI.hpp>

namespace clusterd::tool {

Argument const& Argument::type_name(std::string const& name) const { return option_->type_name(name), *this; }
Argument const& Argument::required() const { return option_->required(), *this; }
Argument const& Argument::capture_default_str() const { return option_->capture_default_str(), *this; }
Argument const& Argument::expected(int least, int most) const { return option_->expected(least, most), *this; }
Argument const& Argument::excludes(Argument const& other) const { return option_->excludes(other.option_), *this; }
Argument const& Argument::needs(Argument const& other) const { return option_->needs(other.option_), *this; }
Argument const& Argument::range(std::int64_t least, std::int64_t most) const { return option_->check(CLI::Range(least, most)), *this; }
Argument const& Argument::internal() const { return option_->group(""), *this; }
bool Argument::given() const { return option_->count() > 0; }

Syntax Syntax::add_subcommand(std::string const& name, std::string const& help) const { return Syntax(*app_->add_subcommand(name, help)); }
void Syntax::require_subcommand() const { app_->require_subcommand(1); }
Syntax const& Syntax::internal() const {
    app_->group("");
    return *this;
}
bool Syntax::has_subcommand() const { return !app_->get_subcommands().empty(); }
Argument Syntax::add_option(std::string const& name, std::string& value, std::string const& help) const { return Argument(app_->add_option(name, value, help)); }
Argument Syntax::add_option(std::string const& name, std::vector<std::string>& values, std::string const& help) const { return Argument(app_->add_option(name, values, help)); }
Argument Syntax::add_option(std::string const& name, int& value, std::string const& help) const { return Argument(app_->add_option(name, value, help)); }
Argument Syntax::add_option(std::string const& name, unsigned& value, std::string const& help) const { return Argument(app_->add_option(name, value, help)); }
Argument Syntax::add_option(std::string const& name, std::uint64_t& value, std::string const& help) const { return Argument(app_->add_option(name, value, help)); }
Argument Syntax::add_option(std::string const& name, std::optional<std::uint64_t>& value, std::string const& help) const { return Argument(app_->add_option(name, value, help)); }
Argument Syntax::add_flag(std::string const& name, bool& value, std::string const& help) const { return Argument(app_->add_flag(name, value, help)); }
void Syntax::callback(std::function<void()> called) const { app_->callback(std::move(called)); }
void Syntax::footer(std::string const& text) const { app_->footer(text); }
void Syntax::misses(std::string const& argument) { throw CLI::RequiredError(argument); }

}  // namespace clusterd::tool
