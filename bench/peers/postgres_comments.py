"""Comments in the bench's PostgreSQL: each is encrypted with its author's key, and indexed by a keyed hash of its video.

pgaudit logs one line for the page, whereas Holdfast logs one entry for each person on it."""
from typing import Any

TABLE = r"""
CREATE TABLE comment_key (key bytea NOT NULL);
INSERT INTO comment_key VALUES (gen_random_bytes(32));
INSERT INTO subject_key SELECT 'p' || i, gen_random_bytes(32) FROM generate_series(0, {people} - 1) i ON CONFLICT DO NOTHING;
CREATE TABLE comments (subject text, id bigint, video bytea NOT NULL, recipients text[] NOT NULL, iv bytea NOT NULL, data bytea NOT NULL);
ALTER TABLE comments ENABLE ROW LEVEL SECURITY;
CREATE POLICY reading ON comments FOR SELECT USING (current_user = ANY (recipients));
GRANT SELECT ON comments, comment_key TO "app-us";
INSERT INTO comments
  SELECT subject, i, hmac(convert_to(video, 'utf8'), (SELECT key FROM comment_key), 'sha256'), '{{app-us}}', iv,
      encrypt_iv(convert_to(concat_ws(E'\t', video, '{text} ' || i), 'utf8'), key, iv, 'aes')
  FROM (SELECT i, 'v' || i % {videos} AS video, subject, key, gen_random_bytes(16) AS iv
        FROM generate_series(0, {comments} - 1::bigint) i
        JOIN subject_key ON subject = 'p' || (i * 7919 + i / {videos}) % {people} ORDER BY i) every_comment;
CREATE INDEX ON comments (video, id);
ANALYZE;
CHECKPOINT;
"""

PAGE = r"""\set i random(0, VIDEOS - 1)
SELECT subject, id, split_part(d, E'\t', 1) AS video, split_part(d, E'\t', 2) AS text
FROM (SELECT subject, id, convert_from(decrypt_iv(data, key, iv, 'aes'), 'utf8') AS d
      FROM (SELECT * FROM comments
            WHERE video = (SELECT hmac(convert_to('v' || :i, 'utf8'), key, 'sha256') FROM comment_key)
            ORDER BY id DESC LIMIT 20) page JOIN subject_key USING (subject) OFFSET 0) opened
ORDER BY id DESC;
"""


def fill(postgres: Any, comments: int, videos: int, people: int, text: str) -> None:
    postgres.psql(TABLE.format(comments=comments, videos=videos, people=people, text=text), database="bench")


def pages_per_second(postgres: Any, videos: int, connections: int, seconds: float) -> float:
    return float(postgres.run(PAGE.replace("VIDEOS", str(videos)), "app-us", connections, seconds))
