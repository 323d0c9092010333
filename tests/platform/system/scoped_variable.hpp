#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

namespace overwatch::test {

/// Sets an environment variable and restores it at the end of the scope. No other thread may read the environment.
class scoped_variable {
public:
  scoped_variable(std::string name, const std::string& value) : name_{std::move(name)} {
    if (const auto* found = std::getenv(name_.c_str()))
      previous_ = found;
    ::setenv(name_.c_str(), value.c_str(), 1);
  }

  ~scoped_variable() {
    if (previous_)
      ::setenv(name_.c_str(), previous_->c_str(), 1);
    else
      ::unsetenv(name_.c_str());
  }

  scoped_variable(const scoped_variable&) = delete;
  scoped_variable& operator=(const scoped_variable&) = delete;

private:
  std::string name_;
  std::optional<std::string> previous_;
};

} // namespace overwatch::test
