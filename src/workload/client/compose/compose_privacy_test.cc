#include "workload/client/compose/compose_privacy.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

Privacy privacy_of(std::string_view line) {
  return guess_privacy(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
}

TEST(ComposePrivacy, SettingsStayPublic) {
  for (const char* line : {"DEBUG=false",
                           "WORKERS=4",
                           "SMTP_PASSWORD=",
                           "UPLOAD_LIMIT=1024M",
                           "APP_ID=123456789012",
                           "NODE_ENV=production",
                           "TZ=America/Argentina/Buenos_Aires",
                           "LC_ALL=en_US.UTF-8",
                           "DB_TYPE=postgresdb",
                           "PGHOST=primary",
                           "SITE=https://shop2go4you.example/de/",
                           "TOKEN_URL=https://a.example/oauth2/token",
                           "CACHE=redis://valkey:6379/0",
                           "DATABASE_URL=postgres://app@db.example:5432/app?sslmode=disable",
                           "MEMCACHED=memcached:11211",
                           "PASSWORD_MIN_LENGTH=12",
                           "ALLOW_EMPTY_PASSWORD=yes",
                           "DB_PASSWORD_FILE=/run/secrets/db_password",
                           "ACCESS_TOKEN_EXPIRE_MINUTES=11520",
                           "JAVA_OPTS=-Xms512m -Xmx1024m -XX:+UseG1GC",
                           "CRON=*/15 0-6 * * *",
                           "TRUSTED=10.0.0.0/8,172.16.0.0/12",
                           "ALLOWED=shop.example, localhost",
                           "DB_COLLATION=utf8mb4_unicode_ci",
                           "POSTGRES_HOST_AUTH_METHOD=scram-sha-256",
                           "POSTGRES_INITDB_ARGS=--data-checksums",
                           "APP_NAME=Our Shop",
                           "MAIL_FROM=shop@example.org",
                           "discovery.type=single-node",
                           "KEYCLOAK_URL=http://keycloak:8080"})
    EXPECT_EQ(privacy_of(line), Privacy::setting) << line;
}

TEST(ComposePrivacy, WhatMayBeACredentialIsPrivate) {
  for (const char* line : {"DB_PASS_PROD=shop", "PASSWORD_SMTP=123456", "ADMIN_PIN=4711", "PASSWORD_BACKEND=letmein",
                           "DB_PASSWORD=$ABC123", "DB_PASSWORD=$ABC_123", "STRIPE=live_4hQ9zKp2Lm8x", "X=Summer2024",
                           "APP_NAME=9f8e7d6c5b4a39281706", "ADMIN=ida@example.org",
                           "DSN=https://public@errors.example/1", "CHAT=https://chat.example/hooks/x8k2m9q4w7e1r5t3",
                           "ALERT_WEBHOOK=https://chat.example/hooks/alerts", "OPTIONS=--mode a --api-key=letmein"})
    EXPECT_EQ(privacy_of(line), Privacy::personal_or_secret) << line;
  for (const char* line : {"DB_LOGIN=letmein", "WALLET=correct horse battery staple", "ADMIN_USER=admin:letmein",
                           "INVITATION=123abc", "DB_AUTH=sesame"})
    EXPECT_EQ(privacy_of(line), Privacy::doubtful) << line;
}

TEST(ComposePrivacy, Files) {
  EXPECT_FALSE(seems_private_file("/a/nginx.conf",
                                  "server { listen 80; ssl_certificate_key /tls/a.pem; client_max_body_size 100m;\n"
                                  "ssl_ciphers ECDHE-RSA-CHACHA20-POLY1305; proxy_pass http://app:8000; }"));
  EXPECT_FALSE(seems_private_file("/a/app.ini", "[db]\npassword = ${DB_PASSWORD}\n"));
  for (const char* content : {"[\n {\"name\": \"Ida\"}]", "owner: ida@example.org", "db_pass_prod = shop",
                              "INSERT INTO users VALUES (1)", "sign with 4hQ9zKp2Lm8x"})
    EXPECT_TRUE(seems_private_file("/a/b", content)) << content;
}

}  // namespace
}  // namespace holdfast::workload
