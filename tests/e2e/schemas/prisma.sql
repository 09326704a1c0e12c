-- In the style of Prisma with NextAuth: quoted names, text ids, enums and an implicit join table.
CREATE TYPE "Role" AS ENUM ('USER', 'ADMIN');
CREATE TABLE "User" ("id" text PRIMARY KEY, "name" text, "email" text UNIQUE, "emailVerified" timestamp(3), "image" text, "role" "Role" NOT NULL,
  "dateOfBirth" timestamp(3), "metadata" jsonb, "balance" decimal(65, 30));
CREATE TABLE "Account" ("userId" text NOT NULL REFERENCES "User" ON DELETE CASCADE, "provider" text NOT NULL, "providerAccountId" text NOT NULL,
  "access_token" text, "expires_at" integer, PRIMARY KEY ("provider", "providerAccountId"));
CREATE TABLE "Session" ("sessionToken" text NOT NULL UNIQUE, "userId" text NOT NULL REFERENCES "User" ON DELETE CASCADE, "expires" timestamp(3) NOT NULL);
CREATE TABLE "Profile" ("id" serial PRIMARY KEY, "bio" text, "userId" text NOT NULL UNIQUE REFERENCES "User");
CREATE TABLE "Post" ("id" serial PRIMARY KEY, "title" text NOT NULL, "published" boolean NOT NULL, "authorId" text REFERENCES "User");
CREATE TABLE "Category" ("id" serial PRIMARY KEY, "name" text NOT NULL);
CREATE TABLE "_CategoryToPost" ("A" integer NOT NULL REFERENCES "Category" ON DELETE CASCADE, "B" integer NOT NULL REFERENCES "Post" ON DELETE CASCADE,
  UNIQUE ("A", "B"));
CREATE TABLE "Follows" ("followerId" text NOT NULL REFERENCES "User", "followingId" text NOT NULL REFERENCES "User", PRIMARY KEY ("followerId", "followingId"));

INSERT INTO "User" VALUES ('ck1', 'Canary', 'canary1@example.org', '2025-01-01 10:00', NULL, 'ADMIN', '1990-03-31 22:00', '{"canary": 1}', 12.5),
  ('ck2', NULL, 'canary2@example.org', NULL, NULL, 'USER', NULL, NULL, NULL);
INSERT INTO "Account" VALUES ('ck1', 'a:b', 'c', 'canary-access', 1), ('ck1', 'a', 'b:c', 'canary-access', 2);
INSERT INTO "Session" VALUES ('canary-session', 'ck1', '2027-01-01');
INSERT INTO "Profile" VALUES (1, 'canary', 'ck1');
INSERT INTO "Post" VALUES (1, 'Canary', true, 'ck1'), (2, 'Canary', false, NULL);
INSERT INTO "Category" VALUES (1, 'News');
INSERT INTO "_CategoryToPost" VALUES (1, 1), (1, 2);
INSERT INTO "Follows" VALUES ('ck1', 'ck2');
