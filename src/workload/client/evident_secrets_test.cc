#include "workload/client/evident_secrets.h"

#include <gtest/gtest.h>

#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

bool is_found_in_variable(const std::string& line) {
  sealed::ContainerSpec container{"web", Hash{}};
  container.environment[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
  return !find_evident_secrets({{container}}).empty();
}

bool is_found_in_script(const std::string& script) {
  const sealed::ContainerSpec container{"web", Hash{}, {"sh", "-c", script}};
  return !find_evident_secrets({{container}}).empty();
}

TEST(EvidentSecrets, InVariables) {
  for (const char* line :
       {"POSTGRES_PASSWORD=shop", "PGPASSWORD=123456", "GITEA__database__PASSWD=a", "MYSQL_PWD=$t7Kq2", "DB_PASS=x",
        "SECRET_KEY_BASE=abc", "APP_KEY=/k3JqZ0aW5nIGtleQ==", "SECRETS_postgres=abc",
        "database__connection__password=x", "DATABASE_URL=postgres://app:a/b@db/app", "CACHE=redis://:abc@cache",
        "DSN=host=db password=abc", "DSN=app:abc@tcp(db)/app", "JAVA_OPTS=-Ddb.password=abc", "DB_PASSWORD=$ABC123",
        "DB_PASSWORD=$ADMIN", "URL=postgres://app:$ABC123@db", "DB_PASSWORD=${DB_PASSWORD:-abc}",
        "URL=jdbc:postgresql://db/a?user=a&password=abc"})
    EXPECT_TRUE(is_found_in_variable(line)) << line;
  for (const char* line :
       {"POSTGRES_PASSWORD_FILE=/run/secrets/A1", "PGPASSFILE=/run/secrets/a", "ALLOW_EMPTY_PASSWORD=yes",
        "SMTP_PASSWORD=", "MIN_PASSWORD_LENGTH=12", "TOKEN_URL=https://a.example/oauth2/token",
        "TLS_KEY=/etc/ssl/site.key", "SORT_KEY=name", "DB_PASSWORD=${A}", "URL=postgres://app@db:5432/app",
        "URL=http://web:3000/@mira", "VAPID_PUBLIC_KEY=k3JqZ0aW5nIGtleQ", "POSTGRES_HOST_AUTH_METHOD=scram-sha-256"})
    EXPECT_FALSE(is_found_in_variable(line)) << line;
}

TEST(EvidentSecrets, InCommandsAndConfiguration) {
  for (const char* text : {"redis-server --requirepass abc", "mysqladmin ping -pabc", "app --password '$ABC123'",
                           "redis-cli -a abc ping", "app --db-password=abc", "curl -u admin:abc web",
                           "CREATE USER a IDENTIFIED BY 'abc'", "CREATE USER a PASSWORD 'abc'",
                           "define('DB_PASSWORD', 'abc');", "<password>abc</password>", R"({"apiKey": "abc"})"})
    EXPECT_TRUE(is_found_in_script(text)) << text;
  for (const char* text :
       {"redis-server --requirepass ${cache-password}", R"(mysqladmin -p"$MYSQL_PASSWORD")",
        "PW1=$(cat /a); app --password $PW1", "psql -p5432 --no-password app",
        "export PGPASSWORD=$(cat /run/secrets/password)", "proxy_pass http://web:80;",
        "psql postgres://app:${db-password:url}@db", "<password></password>", "'password' => getenv('A')"})
    EXPECT_FALSE(is_found_in_script(text)) << text;
  sealed::WorkloadSpec spec;
  spec.volumes.push_back(sealed::VolumeSpec{"database"}.as_database(sealed::VolumeSpec::Engine::postgresql));
  EXPECT_TRUE(find_evident_secrets(spec).empty());
}

}  // namespace
}  // namespace holdfast::workload
