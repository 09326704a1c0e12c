#include "dev/dev_example.h"

#include <filesystem>

#include "base/file.h"

namespace holdfast::dev {
namespace {

constexpr const char* kAgreement =
    R"(# Who may learn what about an app's users. Change it while 'holdfast dev' runs, and see.
# Before real parties sign it, each puts its own key here: key: "...", which 'holdfast key new NAME' prints.

holdfast: 1
agreement: first-look
version: 1
subjects: {country: US, served-by: [app]}      # whose data this is about, and who passes on their requests
auditors: [office]                             # nobody else can link the log's entries about one person

parties:
  maker:  {role: operator,  country: US}                       # builds the app
  keeper: {role: trustee,   country: US}                       # runs Holdfast, and keeps the data
  office: {role: overseer,  country: US}                       # signs what may happen, and checks what did
  app:    {role: recipient, country: US, operated-by: keeper}  # the app's backend

collections:
  profile:                                     # one record a subject
    from: [app]
    keep: 5y
    fields:
      name:      {type: text, category: user.name}
      email:     {type: text, category: user.contact.email}
      zip:       {type: text, category: user.contact.address.postal_code}
      birthdate: {type: date, category: user.demographic.date_of_birth}

flows:
  account:                                     # the app shows people their own account
    to: app
    use: essential.service
    gives: {profile: {name: clear, email: clear, zip: clear, birthdate: clear}}
    erase-within: 30d                          # it is told when somebody is erased, and must delete its copies

  support:                                     # the maker's support desk gets less
    to: maker
    use: essential.service.operations.support
    gives: {profile: {email: token, zip: first 3, birthdate: year}}
    limit: 1000 subjects per day
    erase-within: 30d

prohibitions:
  - {never: user.name, to: {party: maker}}     # a flow that could break this is an error: try it

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
)";

constexpr const char* kPeople =
    "subject,name,email,zip,birthdate\n"
    "u-1,Zoë Müller,zoe@example.org,94105,1990-04-01\n"
    "u-2,王小明,ming@example.org,10001,1985-11-30\n";

}  // namespace

Result<void> write_example() {
  std::error_code ignored;
  if (std::filesystem::exists(kExamplePeople, ignored)) {
    return fail(Code::conflict, "cli.dev.example", kExamplePeople,
                "this file already exists, and the example would overwrite it; name your agreement file, or run the "
                "command in another folder");
  }
  HF_CHECK(write_file(kExamplePeople, kPeople));
  return write_file(kExampleAgreement, kAgreement);
}

}  // namespace holdfast::dev
