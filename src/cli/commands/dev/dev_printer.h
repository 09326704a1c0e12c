#pragma once

#include <boost/json.hpp>
#include <set>

#include "dev/dev_lines.h"
#include "dev/trial.h"

namespace holdfast::cli {

/// What `holdfast dev` prints about the agreement in `file` and its data.
class DevPrinter final : public dev::TrialListener {
 public:
  DevPrinter(std::string file, dev::Frontend frontend, bool has_app)
      : file_(std::move(file)), frontend_(std::move(frontend)), has_app_(has_app) {}

  void adopted(const std::string& response, const std::vector<std::string>& remarks) override;
  void rejected(const agreement::Checked& checked, bool goes_on) override;
  void placed(const dev::TrialData& data, const std::vector<std::string>& import) override;
  void import_failed(const std::vector<std::string>& import) override;
  void import_skipped(const std::string& path) override;
  void ready(const dev::TrialState& trial, bool anew) override;
  void failed(const Error& error) override;

 private:
  void print_ready_as_json(const dev::TrialState& trial, const dev::DevLines& lines, const std::string& subject);

  std::string file_;
  dev::Frontend frontend_;
  bool has_app_;
  boost::json::array data_;     ///< how the data was taken, for --json
  boost::json::array notes_;    ///< what a change did to data and modules, for --json
  std::set<std::string> told_;  ///< flows and witnesses, as they were shown
};

}  // namespace holdfast::cli
