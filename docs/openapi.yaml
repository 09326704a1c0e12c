openapi: 3.1.0
info:
  title: Holdfast
  version: "1"
  summary: A personal-data vault that discloses data only as agreed and keeps a verifiable audit log.
  description: |
    The API uses HTTP/1.1 over TLS 1.3, and also accepts HTTP/1.0. The single URI in the client certificate identifies the caller:
    `spiffe://<trust-domain>/party/<name>` or `spiffe://<trust-domain>/subject/<id>`. Paths under `/v1` require such a certificate, unless
    the operation is marked as public. The server routes and the evidence (the verifiable audit log) under `/log` do not, except for
    `/log/private`. The log can also be served over plain HTTP on a separate address, because its integrity depends on signatures and not on
    the connection.

    A party that a confined workload runs as can call only with a gateway certificate, `spiffe://<trust-domain>/gateway/<party>`. Its other
    certificates get 403 `caller.confined` on every route. The workload's own requests reach flows, collections, uploads, subject requests,
    notices, receipts, entries, `GET /v1/agreement` and the public GET routes. Other routes, and links to files and archives, return 403
    `caller.workload`. See docs/move-in/workloads.md.

    A receipt number is the index of the log entry that records an operation. The API returns it in the `Holdfast-Receipt` header or a
    `receipt` field. `GET /v1/receipts/{index}` returns the receipt, which is a `.tlog-proof` inclusion proof.

    Errors are RFC 9457 problem documents. `code` is stable and intended for programs, and docs/reference/errors.md lists all codes. Every response
    has a `traceparent` header (W3C Trace Context) that continues the caller's trace or starts a new one. Query strings are refused on
    operations that define no query parameters. Compressed request bodies are refused. HEAD is supported on routes that need no certificate.
    A request that two servers could parse differently is refused, and its connection is closed. Examples are two lengths, a length with
    chunked encoding, and two Host fields.

    Every operation that changes state honours `Idempotency-Key`. It either evaluates preconditions or refuses them with 400
    (`request.precondition`). If the target has no ETag, only `If-Match: *` is accepted. Links to files and resumable uploads are the
    exception: they take no key, and only the creation of an upload looks at preconditions.

    `/v1/files`, `/v1/uploads` and `/v1/archives` need no certificate. The token in the path is the credential, so keep it out of logs.

    Any path can also return 405 (`request.method`, with Allow), 417 (an Expect other than 100-continue), 431 or 505.
  license: {name: Apache-2.0, identifier: Apache-2.0}
servers:
  - url: https://localhost:8443
security:
  - certificate: []
tags:
  - {name: flows, description: Read data through the flows that the agreement grants to recipients}
  - {name: collections, description: Deposit personal data in the vault}
  - {name: files, description: 'Upload, download and link the files in fields of `type: file`'}
  - {name: subjects, description: Data subject rights under the GDPR}
  - {name: modules, description: 'Submit, review and release sealed modules (the operator''s sandboxed code)'}
  - {name: workloads, description: 'Submit and oversee confined workloads (the operator''s containers)'}
  - {name: gateways, description: 'The calls that `holdfast workload run` and `holdfast mirror run` make. They can change with any release'}
  - {name: governing, description: 'Manage the agreement, orders, tickets, keys and server state'}
  - {name: custody, description: The calls that `holdfast escrow fetch` and `holdfast takeover` make}
  - {name: jobs, description: Run sealed modules over all subjects to make products}
  - {name: evidence, description: 'The verifiable audit log, a public C2SP tiled transparency log'}
  - {name: server, description: 'Health checks, metrics and the web console'}
paths:
  /v1/flows/{flow}/subjects/{subject}:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    get:
      tags: [flows]
      operationId: disclose
      summary: Read one subject through a flow
      description: |
        The log entry for the release is durable before the first byte is sent. Its digest is SHA-256(salt || body), so the recipient can
        prove what it received with `Holdfast-Salt` and the body.

        A flow that runs a sealed module returns the module's output tables and columns. The body is padded with trailing spaces to one of a
        few lengths, and the digest covers the padding. A contained run is logged and returns 500 with a `sealed.run.…` code.
      responses:
        '200':
          description: |
            Each collection of the flow, with its fields in the agreed form (clear, masked, generalised or tokenised). Collections
            with a key are arrays.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
            Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
            Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
            ETag: {$ref: '#/components/headers/ETag'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema: {type: object, additionalProperties: true}
              examples:
                clear: {value: {profile: {email: ana@example.org, zip: '10115'}, views: [{video: v81}]}}
                narrowed: {value: {profile: {email: tok_8Wq1tQ0e2mUu7e0Ejc3c5w, birthdate: '1990', zip: '101'}}}
                computed: {value: {feed: [{video: v17}, {video: v3}]}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403':
          description: The agreement does not allow the read, the subject is restricted, or the subject's choice excludes it. The refusal is logged.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              example:
                type: urn:holdfast:problem:flow.unknown
                title: Forbidden
                status: 403
                detail: the agreement in force declares no flow of this name
                code: flow.unknown
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/aggregate:
    parameters: [{$ref: '#/components/parameters/flow'}]
    get:
      tags: [flows]
      operationId: aggregate
      summary: Read an aggregate over all subjects
      description: |
        Returns counts and bounded sums with noise, which are differentially private under the terms of the agreement. The first call in a
        window spends the flow's privacy budget and takes as long as a scan of all records. Later calls return the same bytes until the
        window expires at `Holdfast-Renews-At`. A client that timed out can retry. The receipt number and salt work as for a single read.
      responses:
        '200':
          description: |
            `groups` has one row per group, sorted by value. A value that the records lack is null. `hidden_below` is the number of subjects
            that a group needs in order to be reported, subject to noise. `noise` is the standard deviation of each measure.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
            Holdfast-Renews-At:
              description: The time from which new figures are available.
              schema: {type: string, format: date-time}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema:
                type: object
                required: [groups, noise, privacy]
                properties:
                  groups: {type: array, items: {type: object, additionalProperties: true}}
                  hidden_below: {type: integer}
                  noise: {type: object, additionalProperties: {type: number}}
                  privacy: {type: string}
              example:
                groups: [{video: v17, views: 52113, watch-time: 1200345.118}]
                hidden_below: 1425
                noise: {views: 84.851, watch-time: 50911.688}
                privacy: epsilon 1 and delta 1e-9 per week, of at most 20 records of a subject
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/subjects/{subject}/records/{collection}:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    get:
      tags: [flows]
      operationId: discloseRecords
      summary: Read a page of a subject's records through a flow, newest first
      description: |
        Each page is a release with its own log entry. Limits count the records in the page. If the flow's recipient may deposit into the
        collection, each record includes its key and deposit time, and the recipient can filter by them. Other recipients receive only the
        fields.
      parameters:
        - {name: newest, in: query, description: The maximum number of records to return, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: after, in: query, description: 'Return only keys greater than this one. Keys are sorted by length, then by bytes: 9, 10, 11', schema: {type: string}}
        - {name: before, in: query, description: Return only keys less than this one, schema: {type: string}}
        - {name: since, in: query, description: Return only records deposited at or after this time, schema: {type: string, format: date-time}}
        - {name: until, in: query, description: Return only records deposited before this time, schema: {type: string, format: date-time}}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: A page of records. `next` is present if more records follow.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
            Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
            Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RecordPage'}
              example: {records: [{key: '17', deposited: '2026-11-23T22:42:00.007Z', fields: {video: v81}}], next: 9JZk3…}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    get:
      tags: [flows]
      operationId: discloseRecord
      summary: Read one record by its key through a flow
      description: |
        The read confirms the key, so the recipient must be a depositor of the collection, or the flow must give the key in the clear.
        Otherwise the response is 403 `flow.range`. A record that does not exist, or that the flow leaves out because of a person whom it
        references, gets 404 `vault.record.unknown`.
      responses:
        '200':
          description: The record. Only a depositor gets `key`, `deposited` and the `ETag`.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
            Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
            Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
            ETag: {$ref: '#/components/headers/ETag'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/KeyedRecord'}
              example: {key: '17', deposited: '2026-11-23T22:42:00.007Z', fields: {video: v81}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/query:
    parameters: [{$ref: '#/components/parameters/flow'}, {$ref: '#/components/parameters/Ticket'}]
    post:
      tags: [flows]
      operationId: query
      summary: Read a page of records across subjects by an index
      description: |
        The flow must list the index under `queries` (403 `flow.index`). Each record is a release with its own log entry, whose digest is
        SHA-256(salt || `data`), over `data` exactly as sent. People whom the flow may not use are left out. An empty page is logged as
        `query.answered` and counts against the flow's limit on misses. Once that limit is reached, every query returns 429.

        A depositor that sends one value for each term of a unique index by `subject`, and no range, always learns whether the record exists.
        If the flow may not use a referenced person, the result has `subject`, `key` and empty `data`. If it may not use the record's
        subject, the status is 403.

        Invalid requests get 400 `query.malformed`, `query.large` (too many alternatives or words), `query.search.short` (no word is long
        enough) or `page.cursor` (the cursor of another query). An index that is still being built returns 503 `vault.index.incomplete`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [index]
              additionalProperties: false
              properties:
                index: {$ref: '#/components/schemas/IndexName'}
                where: {$ref: '#/components/schemas/Where'}
                range: {$ref: '#/components/schemas/SortRange'}
                search: {$ref: '#/components/schemas/Search'}
                links:
                  description: 'Also return links to the records'' files: to all of them, or to those of fields such as `posts.video`'
                  oneOf: [{type: boolean}, {type: array, items: {type: string}}]
                order: {enum: [newest, oldest], description: 'The index must declare this order. The default is its order, and `newest` if it has both'}
                limit: {type: integer, minimum: 1, maximum: 200, default: 20}
                cursor: {type: [string, 'null'], description: 'The `next` value of the previous page. Keep `index`, `where`, `range`, `search` and `order` unchanged, except that a depositor may change the values of an array'}
            example: {index: comments.by-video, where: {video: v-1}, order: newest, limit: 20}
      responses:
        '200':
          description: A page of records. It can be short or empty and still have a `next` cursor. Only the absence of `next` marks the end.
          headers: {traceparent: {$ref: '#/components/headers/Traceparent'}}
          content:
            application/json:
              schema:
                type: object
                required: [records]
                properties:
                  records: {type: array, items: {$ref: '#/components/schemas/QueryResult'}}
                  next: {type: string, description: The cursor of the next page}
              example:
                records:
                  - {subject: person-1, key: c-2, deposited: '2026-11-23T22:42:00.007Z', etag: '"930417"', receipt: 41,
                     salt: 000102030405060708090a0b0c0d0e0f, data: {text: Nice}}
                next: 9JZk3…
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/count:
    parameters: [{$ref: '#/components/parameters/flow'}, {$ref: '#/components/parameters/Ticket'}]
    post:
      tags: [flows]
      operationId: count
      summary: Count the records that a query would return
      description: |
        The flow must list the index under `counts` (403 `flow.index`). Counts below 10,000 are current, and larger ones can be up to 60
        seconds old. Each request is logged as `query.answered` with the digest SHA-256(salt || body), and counts against the flow's limit on
        misses. The errors are those of a query.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [index]
              additionalProperties: false
              properties:
                index: {$ref: '#/components/schemas/IndexName'}
                where: {$ref: '#/components/schemas/Where'}
                range: {$ref: '#/components/schemas/SortRange'}
                search: {$ref: '#/components/schemas/Search'}
            example: {index: comments.by-video, where: {video: [v-1, v-2]}}
      responses:
        '200':
          description: '`counts` if a value of `where` is an array, and `count` otherwise.'
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  counts: {type: array, items: {type: integer}, description: 'One count for each value of the array, in its order'}
                  capped: {type: boolean, description: 'Present and true if counting stopped at 1,000,000'}
              examples:
                one: {value: {count: 3}}
                alternatives: {value: {counts: [3, 0]}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/find:
    parameters: [{$ref: '#/components/parameters/flow'}, {$ref: '#/components/parameters/Ticket'}]
    post:
      tags: [flows]
      operationId: find
      summary: Look up a subject by field value
      description: |
        The agreement must list the fields that the flow can search by. Matching ignores letter case, surrounding spaces and Unicode
        normalisation form, unless the field is compared as `exact`. If the request has several fields, all must match. A miss is logged
        without the value and counts against the flow's limit on misses. Once that limit is reached, every lookup through the flow returns
        429.
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: {type: string}, minProperties: 1}
            example: {profile.email: Ana@Example.org}
      responses:
        '200':
          description: |
            The same format as a line of a batch response. `subject` is present if the caller is a depositor of the data that it searches
            by, and the record was deposited after the field became searchable. The entry's digest is SHA-256(salt || `data`), over `data`
            exactly as sent.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema:
                type: object
                required: [receipt, salt, data]
                properties:
                  subject: {type: string}
                  receipt: {type: integer}
                  salt: {type: string}
                  pseudonym: {type: string, description: The same value as the Holdfast-Pseudonym header}
                  referenced: {type: array, items: {type: string}, description: 'As the Holdfast-Referenced header, for any number of people'}
                  data: {type: object, additionalProperties: true}
              example:
                subject: person-1
                receipt: 41
                salt: 000102030405060708090a0b0c0d0e0f
                data: {profile: {language: en}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/batch:
    parameters: [{$ref: '#/components/parameters/flow'}, {$ref: '#/components/parameters/SubjectIds'}, {$ref: '#/components/parameters/Ticket'}]
    post:
      tags: [flows]
      operationId: discloseBatch
      summary: Read many subjects through a flow
      description: |
        Send one subject per line. The response has one result per line, in the same order. Up to 1,000 lines share one disk sync. A failed
        line does not stop the others. If the caller may not use the flow at all, the request is refused with a problem document.

        The request and the response are both streamed, so read while you send. The server responds to the lines that it has received before
        it waits for more. A response without its final chunk was interrupted. The lines that did arrive are valid and logged.
      parameters:
        - name: links
          in: query
          description: 'Also return links to the files: `true` for all of them, or fields with commas between them. A line can have 1,000.'
          schema: {type: string}
          example: posts.poster,posts.video
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              "person-1"
              {"subject": "person-2"}
      responses:
        '200':
          description: One JSON object per line.
          headers: {traceparent: {$ref: '#/components/headers/Traceparent'}}
          content:
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/BatchLine'}
              examples:
                released: {value: {subject: person-1, receipt: 41, salt: 000102030405060708090a0b0c0d0e0f, data: {profile: {zip: '101'}}}}
                failed: {value: {subject: person-2, error: {status: 404, code: vault.subject.unknown, detail: nothing is held on this subject}}}
                unread: {value: {line: 3, error: {status: 400, code: batch.line, detail: longer than 4096 bytes}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '415': {$ref: '#/components/responses/Media'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/subjects:
    parameters: [{$ref: '#/components/parameters/collection'}]
    get:
      tags: [collections]
      operationId: listSubjects
      summary: List the subjects in a collection (depositors only)
      description: |
        The order is unspecified. Subjects that are restricted or being erased are omitted. A page can have fewer than `limit` subjects, or
        none, and still have a `next` cursor. Each page is logged.
      parameters:
        - name: with
          in: query
          description: |
            Also lists each record, for a sole depositor or the party in `mirrored-by`. Only the latter gets digests, and restricted people.
            A page ends at about 2 MiB, so a subject can appear on several.
          schema: {type: string, enum: [records]}
        - {name: limit, in: query, description: The maximum number of subjects to return, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: A page of subject ids.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SubjectPage'}
              example: {subjects: [person-1, person-2], unnamed: 0, next: q0Jx7…}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/unfit:
    parameters: [{$ref: '#/components/parameters/collection'}]
    get:
      tags: [collections]
      operationId: listUnfit
      summary: List the subjects whose values blocked the last agreement (depositors only)
      description: |
        After an adoption is refused with `agreement.type.held`, this returns the ids of the affected subjects, without values. Deposit
        their records again, or define a conversion in the field's `convert`. If no agreement was refused, it lists the subjects whose
        values violate the `find-by` in force.

        A page can have fewer than `limit` subjects, or none, and still have a `next` cursor. Each page is logged.
      parameters:
        - {name: limit, in: query, description: The maximum number of subjects to return, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: A page of subject ids.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: '#/components/schemas/SubjectPage'}
                  - type: object
                    required: [restricted]
                    properties: {restricted: {type: integer, description: The number of further subjects that are omitted because they are restricted}}
              example: {subjects: [person-1], unnamed: 0, restricted: 0}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/changes:
    parameters: [{$ref: '#/components/parameters/collection'}]
    get:
      tags: [collections]
      operationId: followChanges
      summary: Follow a collection's change feed (depositors only)
      description: |
        The feed contains subject ids and kinds of change, but no field values. As server-sent events, it starts with a `begin` event,
        followed by `changes` events. Their data is a ChangesTold object without `missed` and `next`, and each event's `id` is a cursor.

        If the client asks for `application/json`, the server returns one ChangesTold object as soon as there is a change, or after 15 s
        (long polling). The log records who received changes, as it does for subject listings.
      parameters:
        - {$ref: '#/components/parameters/cursor'}
        - {name: Last-Event-ID, in: header, description: 'The same cursor, in the header that EventSource sends', schema: {type: string}}
      responses:
        '200':
          description: The changes.
          headers:
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            text/event-stream:
              schema: {type: string}
            application/json:
              schema: {$ref: '#/components/schemas/ChangesTold'}
              example: {missed: false, next: q0Jx7…, receipt: 44, salt: '00010203', data: [{subject: person-1, kind: changed}]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/subjects/{subject}:
    parameters: [{$ref: '#/components/parameters/collection'}, {$ref: '#/components/parameters/subject'}]
    put:
      tags: [collections]
      operationId: putRecord
      summary: Deposit a subject's record in a single-record collection
      description: Replaces the whole record. Use PATCH to change individual fields.
      parameters:
        - {$ref: '#/components/parameters/Recreate'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
            example: {email: ana@example.org, zip: '10115', birthdate: '1990-04-01'}
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '201': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      tags: [collections]
      operationId: mergeRecord
      summary: Update fields of a subject's record
      description: |
        Applies a JSON Merge Patch (RFC 7396). An omitted field keeps its value, and a field set to null is removed. If no record exists,
        the body creates one. The retention period restarts for the whole record.
      parameters:
        - {$ref: '#/components/parameters/Recreate'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
            example: {email: new@example.org, zip: null}
          application/json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '201': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404':
          description: No record exists, and the body does not set any field.
          content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/subjects/{subject}/records/{key}:
    parameters:
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/key'}
    post:
      tags: [collections]
      operationId: appendRecord
      summary: Append a record to a collection with a key
      parameters: [{$ref: '#/components/parameters/Recreate'}, {$ref: '#/components/parameters/IfHeld'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      description: |
        Sending the same record again returns 200 and changes nothing. A different record with the same key is a conflict. Preconditions
        other than `If-Match: *` are refused.
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
            example: {video: v81}
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '201': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [collections]
      operationId: putKeyedRecord
      summary: Create or replace the record with this key
      description: A replaced record keeps its first deposit time, and so its expiry time.
      parameters:
        - {$ref: '#/components/parameters/Recreate'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
            example: {video: v81}
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '201': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      tags: [collections]
      operationId: mergeAppendedRecord
      summary: Correct a record in a collection with a key
      description: |
        Applies a JSON Merge Patch (RFC 7396), as for a single record. The record keeps its position and its expiry time. The correction is
        logged as `record.corrected`. `If-None-Match` is refused.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
            example: {video: v82}
          application/json:
            schema: {type: object, additionalProperties: true, description: The collection's fields}
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [collections]
      operationId: removeAppendedRecord
      summary: Remove a record from a collection with a key
      description: The removal is logged as `record.removed`. `If-None-Match` is refused.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      responses:
        '200': {$ref: '#/components/responses/Deposited'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/writes:
    parameters: [{$ref: '#/components/parameters/subject'}]
    post:
      tags: [collections]
      operationId: writeRecords
      summary: Apply several writes to one subject atomically
      parameters: [{$ref: '#/components/parameters/Recreate'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      description: |
        The writes apply in order. Either all apply or none does. Give conditions in each write, because the headers `If-Match` and
        `If-None-Match` are refused. A failed condition returns 409 `vault.record.version`, and a malformed list 400 `request.writes`.

        `increment` adds to integer, decimal and float fields. An amount's magnitude is 0.000001 to 1,000,000,000. Other fields and amounts
        get 400 `record.increment`. A missing record or field counts as 0. A sum that does not fit the field's type returns 409
        `record.overflow`. The sum is not returned. Send an `Idempotency-Key`, so that a retry does not add twice.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [writes]
              additionalProperties: false
              properties:
                writes: {type: array, minItems: 1, maxItems: 100, items: {$ref: '#/components/schemas/Write'}}
            example:
              writes:
                - {op: create, collection: comments, key: c-2, fields: {video: v-1, text: Nice}}
                - {op: increment, collection: comments, key: c-1, fields: {likes: 1}, if_match: '*'}
      responses:
        '200':
          description: All writes were applied.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            traceparent: {$ref: '#/components/headers/Traceparent'}
          content:
            application/json:
              schema:
                type: object
                required: [results, receipt]
                properties:
                  results:
                    type: array
                    description: One result for each write, in their order
                    items:
                      type: object
                      required: [outcome]
                      properties:
                        outcome: {enum: [created, replaced, unchanged, removed]}
                        etag: {type: string, description: Absent after `create` and `remove`}
                  receipt: {type: integer}
              example: {results: [{outcome: created}, {outcome: replaced, etag: '"930417"'}], receipt: 12}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/writes:
    post:
      tags: [collections]
      operationId: writeMany
      summary: Stream writes for many subjects
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      description: |
        Each line is a `Write` with a `subject`, or an erasure. A subject's lines apply in their order, and a bad line fails alone.
        The server applies up to 2,048 lines or 1 MiB at a time, and reads on only after it has sent their outcomes. Read the response
        while you send a longer body.

        A line without an outcome may or may not have been applied. Send the same body again with the same `Idempotency-Key`, and
        no line is applied twice.
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              {"subject": "person-1", "op": "create", "collection": "views", "key": "17", "fields": {"video": "v-1"}}
              {"subject": "person-2", "op": "erase"}
      responses:
        '200':
          description: One JSON object for each line that is not empty, in the same order.
          headers: {Holdfast-Workloads: {$ref: '#/components/headers/Workloads'}, Holdfast-Mirror: {$ref: '#/components/headers/Mirror'}}
          content:
            application/x-ndjson:
              schema:
                type: object
                properties:
                  line: {type: integer, description: 'From 1. An error without it ends the request, and the response then breaks off'}
                  outcome: {enum: [created, replaced, unchanged, removed, erased]}
                  receipt: {type: integer, description: Deposits into one collection can share an entry}
                  etag: {type: string, description: 'Absent after `create` and `remove`, and possibly if a later line replaces the record'}
                  asked: {type: integer, description: The receipt number of the erasure request}
                  done: {type: integer, description: The receipt number of the completed erasure}
                  token: {$ref: '#/components/schemas/ErasureToken'}
                  held: {type: boolean, description: Present and false if the erased subject had no records}
                  kept: {$ref: '#/components/schemas/Kept'}
                  replayed: {type: boolean, description: Present and true if an earlier attempt erased the subject}
                  error:
                    type: object
                    required: [status, code, detail]
                    properties: {status: {type: integer}, code: {type: string}, detail: {type: string}, where: {type: string}, retry_after: {type: integer}}
              examples:
                created: {value: {line: 1, outcome: created, receipt: 89}}
                erased: {value: {line: 2, outcome: erased, asked: 90, done: 92}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/sync:
    parameters: [{$ref: '#/components/parameters/collection'}]
    get:
      tags: [collections]
      operationId: syncBasis
      summary: Get what a repeated import needs for its state
      description: |
        For a depositor of the collection that remembers which rows and subjects it has imported, as `holdfast import` does for a
        database. Hash that state under `key`, and do not store the key, so that the state alone reveals nobody.
      responses:
        '200':
          description: The same for every collection of the caller.
          headers: {traceparent: {$ref: '#/components/headers/Traceparent'}}
          content:
            application/json:
              schema:
                type: object
                required: [key, erasures, time, remembered_since, restored_at]
                properties:
                  key: {type: string, description: '32 bytes in base64. It depends only on the store and the party'}
                  erasures: {type: integer, description: 'Grows with each batch of erasures, and is 0 before the first'}
                  time: {type: string, format: date-time, description: The server's time}
                  remembered_since: {type: string, format: date-time, description: '`Holdfast-Sync: skip-erased` covers all erasures after this time'}
                  restored_at: {type: [string, 'null'], format: date-time, description: When the store was last restored from a backup}
                  agreement: {type: integer, description: The version in force}
                  acknowledged: {type: integer, description: 'The highest notice that the caller has acknowledged, or 0'}
              example:
                key: 3q2+7wAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
                erasures: 2
                time: '2026-12-02T10:00:00.000Z'
                remembered_since: '2026-12-01T10:00:00.000Z'
                restored_at: null
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [collections]
      operationId: registerSubjects
      summary: Get people's pseudonyms before their data is mirrored (the party in `mirrored-by` only)
      description: |
        A notice names only a pseudonym, so the mirror stores each one before it deposits anything. A new person gets a key, and stays unknown
        until their first record. The request is logged as a deposit of no records, and can be repeated.

        A mirror with a restored state sends a list of pseudonyms instead. The response then has, by pseudonym, the time of each requested
        erasure of which the mirror was notified, also if that notice is acknowledged. If it sends a time as a string,
        `written` lists the collections to which it may have written since then.

        Before each write, a mirror sends the count of its writes as a number. The server's own count grows by one if it is lower, and is returned
        as `generation`. A higher one shows that the mirror's disk was rolled back. That request is not logged.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: [object, array, string, integer]
              items: {type: string}
              description: By subject id, the last pseudonym that the mirror had. It is empty if the mirror has erased them itself, and null for a stranger
              additionalProperties: {type: [string, 'null']}
            example: {person-1: null}
      responses:
        '200':
          description: By subject id, the pseudonym. It is null for an invalid id, and while a pending notice may be about this person.
          content:
            application/json:
              schema: {type: object, additionalProperties: {type: [string, array, integer, 'null']}}
              example: {person-1: 3q2-7wAAAAAAAAAAAAAAAA}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/import:
    parameters: [{$ref: '#/components/parameters/collection'}]
    post:
      tags: [collections]
      operationId: importRecords
      summary: Import records in bulk
      description: |
        The body can be of any length, and the server reads it as fast as it can store it. The JSON members or CSV columns are `subject`,
        the name of the collection's key if it has one, and the collection's fields. `subject` and the key are strings. An integer is read
        as its digits. In CSV (RFC 4180), spaces are part of a cell, an empty cell means no value, and the header must name `subject` and
        the key.

        An invalid row is reported and skipped. Rows are deposited in batches, each with its own log entry. If the body is interrupted, the
        earlier batches stay deposited, and you can send the whole body again. A different body with the same Idempotency-Key is refused and
        deposits nothing.

        Rows for a subject who was erased after the import began are rejected with `subject.erased`. This also applies to a retry with the
        same key, so that older data does not recreate an erased subject. If a new agreement comes into force during the import, the import
        stops with 409 `agreement.version.stale`. Send it again.
      parameters:
        - {$ref: '#/components/parameters/Recreate'}
        - {$ref: '#/components/parameters/Sync'}
        - {$ref: '#/components/parameters/References'}
        - {$ref: '#/components/parameters/ErasedReferences'}
        - {$ref: '#/components/parameters/IfHeld'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {$ref: '#/components/parameters/SubjectIds'}
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              {"subject": "person-1", "event": "17", "video": "v81"}
          text/csv:
            schema: {type: string}
            example: |
              subject,event,video
              person-1,17,v81
      responses:
        '200':
          description: The totals and the first 100 errors. A row can have several errors.
          headers: {traceparent: {$ref: '#/components/headers/Traceparent'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportSummary'}
              example:
                rows: 3
                accepted: 1
                unchanged: 1
                rejected: 1
                first_receipt: 7
                last_receipt: 7
                created: 1
                changed: 0
                replaced: 0
                emptied: 0
                without_values: 0
                errors: [{line: 3, field: birthdate, code: disclosure.value.date, detail: "expected a valid date, written YYYY-MM-DD"}]
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      tags: [collections]
      operationId: mergeRecords
      summary: Update records in bulk
      description: |
        Works like POST, but each row is a JSON Merge Patch (RFC 7396). An omitted field keeps its value. A field set to null, or an empty
        CSV cell, removes the value. The retention period restarts for the whole record. Without `Holdfast-Sync`, this operation does not
        change existing records in a collection with a key: it treats such rows as POST does.
      parameters:
        - {$ref: '#/components/parameters/Recreate'}
        - {$ref: '#/components/parameters/Sync'}
        - {$ref: '#/components/parameters/References'}
        - {$ref: '#/components/parameters/ErasedReferences'}
        - {$ref: '#/components/parameters/IfHeld'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {$ref: '#/components/parameters/SubjectIds'}
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              {"subject": "person-1", "email": "new@example.org", "zip": null}
          text/csv:
            schema: {type: string}
            example: |
              subject,email
              person-1,new@example.org
      responses:
        '200':
          description: The totals and the first 100 errors.
          headers: {traceparent: {$ref: '#/components/headers/Traceparent'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportSummary'}
              example: {rows: 1, accepted: 1, unchanged: 0, rejected: 0, first_receipt: 8, last_receipt: 8, created: 0, changed: 1, replaced: 0, emptied: 0, without_values: 0, errors: []}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}:
    parameters: [{$ref: '#/components/parameters/subject'}, {$ref: '#/components/parameters/SubjectIds'}]
    delete:
      tags: [subjects]
      operationId: erase
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Erase a subject (GDPR Art. 17)
      description: |
        Returns once the subject's data cannot be read from any of the server's files, except for the records that are `kept`
        under a legal hold. The id of a hold is refused with 403 `subject.hold`.
      responses:
        '200':
          description: The subject was erased.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Workloads: {$ref: '#/components/headers/Workloads'}
            Holdfast-Mirror: {$ref: '#/components/headers/Mirror'}
          content:
            application/json:
              schema:
                type: object
                required: [asked, done]
                properties:
                  asked: {type: integer, description: The receipt number of the erasure request. Both `asked` and `done` are 0 if the erasure was already logged and an old copy of the keys had restored the subject}
                  done: {type: integer, description: The receipt number of the completed erasure}
                  token: {$ref: '#/components/schemas/ErasureToken'}
                  held: {type: boolean, description: 'Present and false if the subject had no records, only choices or a restriction'}
                  kept: {$ref: '#/components/schemas/Kept'}
                  replayed: {type: boolean, description: Present and true if the receipt numbers are those of an earlier request with the same idempotency key}
                  doubt: {$ref: '#/components/schemas/IdDoubt'}
              example: {asked: 90, done: 91}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/erasures:
    parameters: [{$ref: '#/components/parameters/SubjectIds'}]
    post:
      tags: [subjects]
      operationId: eraseMany
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Erase subjects in bulk
      description: |
        Send one subject per line. The response has one result per line, in the same order. The server erases subjects in groups of up to
        8,192, at the cost of a single erasure, and returns their results once their data is unreadable. A failed line does not stop the
        others. A subject that is already erased gets 404, so you can resend an interrupted list.
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              "person-1"
              {"subject": "person-2"}
      responses:
        '200':
          description: One JSON object per line.
          headers: {Holdfast-Workloads: {$ref: '#/components/headers/Workloads'}, Holdfast-Mirror: {$ref: '#/components/headers/Mirror'}}
          content:
            application/x-ndjson:
              schema:
                type: object
                properties:
                  subject: {type: string}
                  line: {type: integer, description: 'The line number, if the line does not name a subject'}
                  asked: {type: integer, description: The receipt number of the erasure request}
                  done: {type: integer, description: The receipt number of the completed erasure}
                  token: {$ref: '#/components/schemas/ErasureToken'}
                  held: {type: boolean, description: 'Present and false if the subject had no records, only choices or a restriction'}
                  kept: {$ref: '#/components/schemas/Kept'}
                  replayed: {type: boolean, description: Present and true if the receipt numbers are those of an earlier request with the same idempotency key}
                  doubt: {$ref: '#/components/schemas/IdDoubt'}
                  error:
                    type: object
                    required: [status, code, detail]
                    properties: {status: {type: integer}, code: {type: string}, detail: {type: string}, retry_after: {type: integer, description: 'Seconds to wait, if a retry can succeed'}}
              examples:
                erased: {value: {subject: person-1, asked: 90, done: 92}}
                unknown: {value: {subject: person-2, error: {status: 404, code: vault.subject.unknown, detail: nothing is held on this subject}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/objections/{use}:
    parameters:
      - {name: use, in: path, required: true, description: The dotted path of a use from Fideslang or from the agreement, schema: {type: string}, example: marketing}
      - {$ref: '#/components/parameters/SubjectIds'}
    post:
      tags: [subjects]
      operationId: objectMany
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Import a suppression list, including people who have no records yet
      description: |
        Records an objection to the use for each subject. Send one subject per line. The response has one result per line, in the same
        order. If a subject has no records, the objection applies to data that is deposited under that id later. With `If-Match: *`, such a
        subject gets 404 instead.
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: {type: string}
            example: |
              "person-1"
              {"subject": "person-2"}
      responses:
        '200':
          description: One JSON object per line.
          content:
            application/x-ndjson:
              schema:
                type: object
                properties:
                  subject: {type: string}
                  line: {type: integer, description: 'The line number, if the line does not name a subject'}
                  held: {type: boolean, description: Whether the subject has records}
                  receipt: {type: integer, description: The receipt number. Absent if the subject had already objected}
                  error:
                    type: object
                    required: [status, code, detail]
                    properties: {status: {type: integer}, code: {type: string}, detail: {type: string}, retry_after: {type: integer, description: 'Seconds to wait, if a retry can succeed'}}
              example: {subject: person-1, held: false, receipt: 90}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/export:
    parameters: [{$ref: '#/components/parameters/subject'}, {$ref: '#/components/parameters/SubjectIds'}]
    get:
      tags: [subjects]
      operationId: exportSubject
      summary: Export a subject's data and disclosure history (GDPR Art. 15 and 20)
      description: |
        An export can have any size. The server reads all of it and logs it before the first byte, so a large one takes time to begin. It
        breaks off before its `Content-Length` if the caller is suspended, or somebody in it is erased.
      parameters:
        - name: Holdfast-Export
          in: header
          description: |
            For a page that shows the data. The records and entries then have at most 4 MiB together, because the longest lists lose their
            first items. `omitted` and `omitted-entries` count those.
          schema: {enum: [brief]}
      responses:
        '200':
          description: |
            A machine-readable export with data categories. `recipients` lists releases, and also exports and links that parties requested
            (with an empty `flow`). Each is described by the agreement that was in force at the time. `channels` lists the channels that
            leave no entry about an individual, each with the names of what it `carries`. `entries` contains the private parts of the
            subject's log entries. If any version of the agreement had a confined workload, `workloads` lists each one with the
            `destinations` that may have received the subject's data. If the agreement gives them, `parties` has each party's `legal-name`
            and `contact`, and a recipient has the `legal-name` of the time.

            `staff-access` says when the administrators of a `workload` could see the subject's data. It is the same for every subject, and
            absent if empty. Each item has `by`, and days in UTC such as `2027-01-04`:
            `ticket`: staff of the party `to` (with `countries` and `abroad`) had an approved ticket on each day from `first-day` to `last-day`;
            `unticketed`: an account was found with rights but no ticket on those days;
            `unrecorded`: administrators needed no ticket, until `last-day` if that has ended.

            A recipient has `query` if an index led to the subject's records, and `referenced-by` if another subject's record named them.
            It has `file`, such as `posts.video`, if it got that file's bytes or a link to them. The `channel` of a link is `file-link`. `channels`
            lists that kind too, without `to`, because anybody who holds a link can use it, and with `link-cache-seconds` if browsers may cache.
            If a query or a batch returned links with the records, the `channel` is `fields`, and `linked` lists the links' fields.
          headers:
            Holdfast-Files:
              description: The number of files that the export describes. `export.zip` has their bytes. Absent if there are none
              schema: {type: integer}
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Holdfast-Other-Spellings:
              description: With `as-written` ids, the number of other spellings of this id that have data. The export does not include that data
              schema: {type: integer}
          content:
            application/json:
              schema:
                type: object
                required: [collections]
                additionalProperties: true
                properties:
                  collections: {type: object, description: The subject's own records, additionalProperties: {$ref: '#/components/schemas/ExportedCollection'}}
                  missing-file-count: {type: integer, description: How many files the records name in `missing-files`. Absent if there are none}
                  omitted-entries: {type: integer, description: How many older `entries` a brief export leaves out. Absent if there are none}
                  restriction-exceptions: {type: string, description: 'What the subject''s restriction does not stop, in English'}
                  restored:
                    type: object
                    description: Releases before the last restore may be missing. They could reach these foreign `countries`, or with `links` any
                    properties: {at: {type: string, format: date-time}, detail: {type: string}, countries: {type: array, items: {type: string}}, links: {type: boolean}}
                  waivers:
                    type: array
                    description: The waived protections that concern the subject. `means` is in English. Absent if there are none
                    items: {type: object, properties: {of: {type: string}, for: {type: string}, means: {type: string}, reason: {type: string}}}
                  referenced-in:
                    type: object
                    description: Other subjects' records that name the subject. Absent if there are none
                    additionalProperties: {$ref: '#/components/schemas/ExportedCollection'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/collections/{collection}/subjects/{subject}/files/{field}:
    parameters:
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
    put:
      tags: [files]
      operationId: uploadFile
      summary: Upload a file into a subject's single record
      description: |
        The body is the whole file, of up to 5 GiB, with its media type as `Content-Type`. Forms, ranges and compressed bodies are refused.
        When the last byte is on disk, the file replaces the field's value and the record's other fields stay. The record is created if there
        is none. See docs/develop/files.md.
      parameters:
        - {$ref: '#/components/parameters/fileName'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content: {'*/*': {schema: {$ref: '#/components/schemas/Bytes'}}}
      responses:
        '200': {$ref: '#/components/responses/Uploaded'}
        '201': {$ref: '#/components/responses/Uploaded'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
    post:
      tags: [files]
      operationId: createUpload
      summary: Create a resumable upload into a subject's single record
      description: |
        The `creation` extension of tus 1.0. The upload's URL needs no certificate, so a backend can pass it to a browser. An empty file is
        stored at once. A repeated request creates another upload, and an unused one expires. A precondition applies to the record: now, and
        again at the last byte.
      parameters:
        - {$ref: '#/components/parameters/TusResumable'}
        - {$ref: '#/components/parameters/UploadLength'}
        - {$ref: '#/components/parameters/UploadMetadata'}
        - {$ref: '#/components/parameters/idleSeconds'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
      responses:
        '201': {$ref: '#/components/responses/UploadCreated'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '412': {$ref: '#/components/responses/UploadRefused'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
  /v1/collections/{collection}/subjects/{subject}/records/{key}/files/{field}:
    parameters:
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
    put:
      tags: [files]
      operationId: uploadRecordFile
      summary: Upload a file into a keyed record
      description: |
        As `uploadFile`. If the record is removed during the upload, the response is 409 `file.record.removed`.
      parameters:
        - {$ref: '#/components/parameters/fileName'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content: {'*/*': {schema: {$ref: '#/components/schemas/Bytes'}}}
      responses:
        '200': {$ref: '#/components/responses/Uploaded'}
        '201': {$ref: '#/components/responses/Uploaded'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
    post:
      tags: [files]
      operationId: createRecordUpload
      summary: Create a resumable upload into a keyed record
      description: |
        As `createUpload`.
      parameters:
        - {$ref: '#/components/parameters/TusResumable'}
        - {$ref: '#/components/parameters/UploadLength'}
        - {$ref: '#/components/parameters/UploadMetadata'}
        - {$ref: '#/components/parameters/idleSeconds'}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
      responses:
        '201': {$ref: '#/components/responses/UploadCreated'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/UploadRefused'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
  /v1/uploads/{token}:
    parameters:
      - {$ref: '#/components/parameters/token'}
    head:
      tags: [files]
      operationId: uploadOffset
      summary: Get the offset at which an upload continues
      description: |
        The offset is on disk. The request ends an earlier one for this upload that is still open.
      security: []
      parameters:
        - {$ref: '#/components/parameters/TusResumable'}
      responses:
        '200':
          description: The upload is complete if its offset equals its length.
          headers:
            Upload-Metadata: {description: As it was given at the creation, schema: {type: string}}
            Upload-Offset: {$ref: '#/components/headers/UploadOffset'}
            Upload-Length: {$ref: '#/components/headers/UploadLength'}
            Upload-Expires: {$ref: '#/components/headers/UploadExpires'}
            Holdfast-Receipt: {$ref: '#/components/headers/UploadReceipt'}
        '400': {description: The request has a precondition that the creation did not have.}
        '404': {description: The upload has ended or never existed.}
        '412': {description: '`Tus-Resumable` is not `1.0.0`.'}
    patch:
      tags: [files]
      operationId: continueUpload
      summary: Send the next bytes of an upload
      description: |
        If the connection fails, the bytes that arrived are kept. The last byte puts the file into its record.
      security: []
      parameters:
        - {$ref: '#/components/parameters/TusResumable'}
        - {$ref: '#/components/parameters/UploadOffset'}
      requestBody:
        required: true
        content: {'application/offset+octet-stream': {schema: {$ref: '#/components/schemas/Bytes'}}}
      responses:
        '204':
          description: The bytes are on disk.
          headers: &upload-state
            Upload-Offset: {$ref: '#/components/headers/UploadOffset'}
            Upload-Length: {$ref: '#/components/headers/UploadLength'}
            Upload-Expires: {$ref: '#/components/headers/UploadExpires'}
            Holdfast-Receipt: {$ref: '#/components/headers/UploadReceipt'}
        '400': {$ref: '#/components/responses/Invalid'}
        '404': {$ref: '#/components/responses/LinkEnded'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/UploadConflict'}
        '412': {$ref: '#/components/responses/TusVersion'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      tags: [files]
      operationId: endUpload
      summary: Abandon an upload
      description: |
        The `termination` extension of tus 1.0. A file that is already in its record stays, and the response is 409 `file.upload.finished`.
      security: []
      parameters:
        - {$ref: '#/components/parameters/TusResumable'}
      responses:
        '204': {description: The upload has ended.}
        '400': {$ref: '#/components/responses/Invalid'}
        '404': {$ref: '#/components/responses/LinkEnded'}
        '409': {$ref: '#/components/responses/UploadConflict'}
        '412': {$ref: '#/components/responses/TusVersion'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [files]
      operationId: overrideUpload
      summary: Continue or abandon an upload where PATCH and DELETE are blocked
      description: |
        Without `X-HTTP-Method-Override`, the response is 400 `file.upload.created`.
      security: []
      parameters:
        - {name: X-HTTP-Method-Override, in: header, required: true, description: The method that is meant, schema: {enum: [PATCH, DELETE]}}
        - {$ref: '#/components/parameters/TusResumable'}
        - {name: Upload-Offset, in: header, description: Required for PATCH, schema: {type: integer, format: int64, minimum: 0}}
      requestBody:
        required: false
        content: {'application/offset+octet-stream': {schema: {$ref: '#/components/schemas/Bytes'}}}
      responses:
        '204':
          description: As for the method that is meant.
          headers: *upload-state
        '400': {$ref: '#/components/responses/Invalid'}
        '404': {$ref: '#/components/responses/LinkEnded'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/UploadConflict'}
        '412': {$ref: '#/components/responses/TusVersion'}
        '413': {$ref: '#/components/responses/FileLarge'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
    options:
      tags: [files]
      operationId: describeUploads
      summary: Get the server's tus features, or answer a browser's preflight
      security: []
      responses:
        '204':
          description: Pages of any origin may use an upload's URL.
          headers:
            Tus-Version: {description: The supported version, schema: {type: string, const: 1.0.0}}
            Tus-Extension: {description: 'The supported extensions, separated by commas', schema: {type: string}}
            Tus-Max-Size: {description: The size of the largest file in bytes, schema: {type: integer, format: int64}}
  /v1/flows/{flow}/subjects/{subject}/files/{collection}/{field}:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    get:
      tags: [files]
      operationId: downloadFile
      summary: Download a file of a subject's single record through a flow
      description: |
        The flow must give the field in the clear (403 `flow.file`). An empty field gets 404 `file.none`. Each request is a release, and counts
        in the flow's limits like a read of one record. Its `released` entry has the member `file`, and the digest
        SHA-256(salt || the file's SHA-256 in lower-case hex).

        The connection is reset if the file turns out to be damaged, or if the recipient loses its access during the transfer.
      parameters:
        - {$ref: '#/components/parameters/Range'}
        - {$ref: '#/components/parameters/IfRange'}
        - {$ref: '#/components/parameters/IfFileMatches'}
        - {$ref: '#/components/parameters/IfNoFileMatches'}
      responses:
        '200': {$ref: '#/components/responses/File'}
        '206': {$ref: '#/components/responses/File'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '416': {$ref: '#/components/responses/Unsatisfiable'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/subjects/{subject}/files/{collection}/{field}/link:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    post:
      tags: [files]
      operationId: linkFile
      summary: Create a link to a file of a subject's single record
      description: |
        The flow must have `links` (403 `flow.links`). The link works without a certificate, for any number of requests. It is one release:
        its `released` entry has the members `file` and `link`, the lifetime in seconds. A repeated request is another release.
      parameters:
        - {$ref: '#/components/parameters/linkSeconds'}
      responses:
        '200': {$ref: '#/components/responses/FileLink'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}/files/{field}:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    get:
      tags: [files]
      operationId: downloadRecordFile
      summary: Download a file of a keyed record through a flow
      description: |
        As `downloadFile`. The recipient must be allowed to read the record by its key, as for `discloseRecord`.
      parameters:
        - {$ref: '#/components/parameters/Range'}
        - {$ref: '#/components/parameters/IfRange'}
        - {$ref: '#/components/parameters/IfFileMatches'}
        - {$ref: '#/components/parameters/IfNoFileMatches'}
      responses:
        '200': {$ref: '#/components/responses/File'}
        '206': {$ref: '#/components/responses/File'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '416': {$ref: '#/components/responses/Unsatisfiable'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/flows/{flow}/subjects/{subject}/records/{collection}/{key}/files/{field}/link:
    parameters:
      - {$ref: '#/components/parameters/flow'}
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/collection'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/field'}
      - {$ref: '#/components/parameters/SubjectIds'}
      - {$ref: '#/components/parameters/Ticket'}
    post:
      tags: [files]
      operationId: linkRecordFile
      summary: Create a link to a file of a keyed record
      description: |
        As `linkFile`.
      parameters:
        - {$ref: '#/components/parameters/linkSeconds'}
      responses:
        '200': {$ref: '#/components/responses/FileLink'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/files/{token}:
    parameters:
      - {$ref: '#/components/parameters/token'}
    get:
      tags: [files]
      operationId: downloadLinkedFile
      summary: Download a file by its link
      description: |
        Pages of any origin may use it, also with HEAD. A transfer under way is cut when the link is ended by anything but its expiry.
      security: []
      parameters:
        - {$ref: '#/components/parameters/Range'}
        - {$ref: '#/components/parameters/IfRange'}
        - {$ref: '#/components/parameters/IfFileMatches'}
        - {$ref: '#/components/parameters/IfNoFileMatches'}
      responses:
        '200': {$ref: '#/components/responses/File'}
        '206': {$ref: '#/components/responses/File'}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/LinkEnded'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '416': {$ref: '#/components/responses/Unsatisfiable'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
    options:
      tags: [files]
      operationId: allowRanges
      summary: Answer a browser's preflight for a link
      security: []
      responses:
        '204': {description: Pages of any origin may send `Range` and preconditions.}
  /v1/files/{token}/{name}:
    parameters:
      - {$ref: '#/components/parameters/token'}
      - name: name
        in: path
        required: true
        description: |
          The first segment is the file's name, which the server ignores. For a field with `set: true`, further segments name a file in the
          archive. Do not encode the slashes.
        schema: {type: string}
        example: stream.zip/720p/0.ts
    get:
      tags: [files]
      operationId: downloadNamedFile
      summary: Download a file, or one file of a set, by a link that ends in its name
      description: |
        It works like the link without a name. The type of a file in a set follows from its extension, and it has no `Repr-Digest`.
      security: []
      parameters:
        - {$ref: '#/components/parameters/Range'}
        - {$ref: '#/components/parameters/IfRange'}
        - {$ref: '#/components/parameters/IfFileMatches'}
        - {$ref: '#/components/parameters/IfNoFileMatches'}
      responses:
        '200': {$ref: '#/components/responses/File'}
        '206': {$ref: '#/components/responses/File'}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/LinkOrMemberMissing'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '416': {$ref: '#/components/responses/Unsatisfiable'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
    options:
      tags: [files]
      operationId: allowNamedRanges
      summary: Answer a browser's preflight for a link that ends in a name
      security: []
      responses:
        '204': {description: Pages of any origin may send `Range` and preconditions.}
  /v1/subjects/{subject}/files/{id}/link:
    parameters:
      - {$ref: '#/components/parameters/subject'}
      - {name: id, in: path, required: true, description: The `id` in the file's description, schema: {type: string}}
    post:
      tags: [files]
      operationId: linkOwnFile
      summary: Create a link to a file in one's own export
      description: |
        Only the subject may call it (403 `caller.self`). The link lasts 30 minutes. A restart or the subject's sign-out ends it, but a restriction does not.
      responses:
        '200': {$ref: '#/components/responses/FileLink'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/export.zip:
    parameters:
      - {$ref: '#/components/parameters/subject'}
      - {$ref: '#/components/parameters/SubjectIds'}
    get:
      tags: [files]
      operationId: exportArchive
      summary: Export a subject's data together with their files
      responses:
        '200': {$ref: '#/components/responses/Archive'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/export/link:
    parameters:
      - {$ref: '#/components/parameters/subject'}
    post:
      tags: [files]
      operationId: linkArchive
      summary: Create a link to one's own archive
      description: |
        Only the subject may call it (403 `caller.self`). The link lasts 2 minutes, or until a restart or the subject's sign-out. Each download is logged as an export.
      responses:
        '200':
          description: The link.
          content: {application/json: {schema: {$ref: '#/components/schemas/Link'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/archives/{token}:
    parameters:
      - {$ref: '#/components/parameters/token'}
    get:
      tags: [files]
      operationId: downloadLinkedArchive
      summary: Download an archive, or a part of it, by its link
      security: []
      parameters:
        - name: only
          in: query
          description: '`json` for the export without its files; `collections/NAME` or `referenced-in/NAME` for those records as CSV'
          schema: {type: string}
      responses:
        '200':
          description: The archive, as `exportArchive` returns it. With `only`, that part, with a `Content-Length`; the log entry then covers its bytes.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
            Content-Disposition: {description: An attachment with the file's name, schema: {type: string}}
            Holdfast-Content-Size: {description: Of an archive, schema: {type: integer, format: int64}}
          content:
            application/zip: {schema: {$ref: '#/components/schemas/Bytes'}}
            application/json: {schema: {type: object}}
            text/csv: {schema: {type: string}}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Invalid'}
        '404': {$ref: '#/components/responses/LinkEnded'}
        '412': {$ref: '#/components/responses/FileChanged'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/restriction:
    parameters: [{$ref: '#/components/parameters/subject'}, {$ref: '#/components/parameters/SubjectIds'}]
    put:
      tags: [subjects]
      operationId: restrict
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Restrict processing (GDPR Art. 18)
      description: |
        While the restriction is in force, flows refuse this subject. Flows with `to: subject via` a party are exempt, so people can still
        see their own data. So are flows with `legal-hold: true`. Deposits are still accepted.
      responses: &receipt_responses
        '200':
          description: The change is in force.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Restriction-Exceptions: {description: 'After a restriction, what it does not stop, in English', schema: {type: string}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Receipt'}
              example: {receipt: 88}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [subjects]
      operationId: unrestrict
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Lift a restriction
      responses: *receipt_responses
  /v1/subjects/{subject}/links:
    parameters: [{$ref: '#/components/parameters/subject'}, {$ref: '#/components/parameters/SubjectIds'}]
    post:
      tags: [subjects]
      operationId: linkSubject
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Create a console sign-in link for a subject
      description: |
        For a party that serves the subject. Give the link only to the person that your app has authenticated. It works once and expires
        after ten minutes. The session lasts 30 minutes.
      responses:
        '201':
          description: The link was created. Its token is in the URL fragment, which browsers do not send in requests.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ConsoleLink'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '501': {$ref: '#/components/responses/NoConsole'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/console/links:
    post:
      tags: [governing]
      operationId: linkCaller
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Create a console sign-in link for the caller
      description: The link works once and expires after ten minutes. A party's session lasts one hour.
      responses:
        '201':
          description: The link was created. Its token is in the URL fragment, which browsers do not send in requests.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ConsoleLink'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '501': {$ref: '#/components/responses/NoConsole'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/choices:
    parameters: [{$ref: '#/components/parameters/subject'}, {$ref: '#/components/parameters/SubjectIds'}]
    get:
      tags: [subjects]
      operationId: showChoices
      summary: Get a subject's objections and consents
      responses:
        '200':
          description: The choices, keyed by use. A choice also applies to narrower uses that have no choice of their own.
          content:
            application/json:
              schema:
                type: object
                required: [choices]
                properties: {choices: {type: object, additionalProperties: {$ref: '#/components/schemas/Choice'}}}
              example: {choices: {marketing: objected}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/subjects/{subject}/choices/{use}:
    parameters:
      - {$ref: '#/components/parameters/subject'}
      - {name: use, in: path, required: true, description: The dotted path of a use from Fideslang or from the agreement, schema: {type: string}, example: marketing}
      - {$ref: '#/components/parameters/SubjectIds'}
    put:
      tags: [subjects]
      operationId: choose
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Object or consent to a use (GDPR Art. 21 and 7)
      description: |
        Flows for this use and all narrower uses refuse subjects who objected. Some flows are exempt because of their lawful basis or
        because they go to the subject (see docs/reference/agreement.md). Flows whose `basis` is `consent` include only subjects who consented. An
        objection cancels earlier choices for narrower uses.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [choice]
              properties: {choice: {$ref: '#/components/schemas/Choice'}}
            example: {choice: objected}
      responses:
        '200':
          description: The choice is in force.
          headers: {Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Receipt'}
              example: {receipt: 89}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/SubjectRate'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [subjects]
      operationId: withdrawChoice
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Withdraw the objection to a use, or otherwise the consents to it and all narrower uses
      description: Returns 409 `choice.inherited` if consent to a broader use would still cover this one. Withdraw that consent, or object.
      responses: *receipt_responses
  /v1/agreement:
    get:
      tags: [governing]
      operationId: showAgreement
      summary: Get the agreement in force as a signed note
      responses:
        '200':
          description: The text, followed by a blank line and the signatures.
          content: {text/plain: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [governing]
      operationId: adopt
      summary: Adopt an agreement that has the required signatures
      description: |
        If the agreement would remove or overwrite stored data, the request needs `Holdfast-Confirm: data-loss`. Without it, the server
        returns 409 `agreement.unconfirmed` with the counts.
      parameters:
        - {name: Holdfast-Confirm, in: header, description: Confirms the data loss that the agreement causes, schema: {type: string, const: data-loss}}
        - {$ref: '#/components/parameters/IdempotencyKey'}
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string, description: A C2SP signed note}}
      responses:
        '201':
          description: The agreement is in force from the next log entry.
          headers: {Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}}
          content:
            application/json:
              schema:
                type: object
                required: [receipt]
                properties:
                  receipt: {type: integer}
                  converted: {type: array, items: {$ref: '#/components/schemas/HeldField'}}
                  consequences: {type: array, items: {$ref: '#/components/schemas/Consequence'}}
              example: {receipt: 41, converted: [{field: profile.birthdate, held: 50000, removed: 12, replaced: 0, unfit: 0}]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/proposals:
    get:
      tags: [governing]
      operationId: listProposals
      summary: List the proposals that are waiting for signatures (parties only)
      responses:
        '200':
          description: The proposals, newest first. Adopted proposals are omitted.
          content:
            application/json:
              schema:
                type: object
                required: [proposals]
                properties: {proposals: {type: array, items: {$ref: '#/components/schemas/Proposal'}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [governing]
      operationId: propose
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: adopt, in: query, description: Asks the last signer's client to adopt it, schema: {enum: [when-signed]}}
      summary: Propose the first agreement or its next version for other parties to sign
      description: |
        The server keeps up to 32 proposals. Proposals are not logged: the log records an agreement and its signatures when it is adopted.
        Proposing the same text again returns its current status. Before the first agreement, a proposal is visible to the parties that it names.
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string, description: 'The document, with or without signatures'}}
      responses:
        '201':
          description: The status of the proposal.
          content: {application/json: {schema: {$ref: '#/components/schemas/Proposal'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/proposals/{id}:
    parameters: [{$ref: '#/components/parameters/proposal'}]
    get:
      tags: [governing]
      operationId: showProposal
      summary: Get a proposal with its current signatures
      responses:
        '200':
          description: A C2SP signed note, or only the document if it has no signatures yet.
          content: {text/plain: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [governing]
      operationId: withdrawProposal
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Withdraw a proposal (proposer or trustee only)
      responses:
        '204': {description: The proposal was withdrawn.}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/proposals/{id}/signatures:
    parameters: [{$ref: '#/components/parameters/proposal'}]
    post:
      tags: [governing]
      operationId: signProposal
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Add signatures to a proposal
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string, description: A C2SP signed note of the proposed text}}
      responses:
        '200':
          description: The status of the proposal. When it is complete, adopt it with `POST /v1/agreement`.
          content: {application/json: {schema: {$ref: '#/components/schemas/Proposal'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/proposals/{id}/declines:
    parameters: [{$ref: '#/components/parameters/proposal'}]
    post:
      tags: [governing]
      operationId: declineProposal
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Tell the other parties why the caller will not sign a proposal
      description: |
        For the parties in the proposal's `may-decline`. The proposal stays open, and the decline is not logged. Another request replaces the
        reason, up to ten reasons. The party withdraws its decline by sending its signature.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              additionalProperties: false
              properties:
                reason: {type: string, minLength: 1, maxLength: 500, description: One line of at most 500 bytes. All parties can read it}
      responses:
        '200':
          description: The status of the proposal.
          content: {application/json: {schema: {$ref: '#/components/schemas/Proposal'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/drafts/check:
    post:
      tags: [governing]
      operationId: checkDraft
      summary: Validate a draft and show what it would change
      description: Equivalent to `holdfast agreement check`, and `diff` against the agreement in force. The text is not stored.
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string}}
      responses:
        '200':
          description: The findings. `opens`, `changes` and `notes` are present if enough of the draft can be parsed.
          content:
            application/json:
              schema:
                type: object
                required: [ok, findings]
                properties:
                  ok: {type: boolean}
                  findings:
                    type: array
                    items:
                      type: object
                      required: [code, line, column, detail]
                      properties:
                        code: {type: string}
                        line: {type: integer}
                        column: {type: integer}
                        detail: {type: string}
                  opens: {type: boolean}
                  changes:
                    type: array
                    items:
                      type: object
                      required: [kind, text, path, line, old_line]
                      properties:
                        kind: {type: string}
                        text: {type: string}
                        path: {type: string}
                        line: {type: integer}
                        old_line: {type: integer}
                  notes: {type: array, items: {type: string}}
                  preview:
                    type: object
                    description: What a signer agrees to, as lines in English under `stored`, `recipients`, `abroad`, `destroyed` and `waivers`
                    additionalProperties: {type: array, items: {type: string}}
                  converted:
                    type: array
                    description: Present only if the agreement has all required signatures
                    items: {$ref: '#/components/schemas/HeldField'}
                  consequences:
                    type: array
                    description: Present only if the agreement has all required signatures
                    items: {$ref: '#/components/schemas/Consequence'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/drafts/ask:
    post:
      tags: [governing]
      operationId: askDraft
      summary: Query who can learn what, like `holdfast agreement ask`
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [question]
              properties:
                question: {type: string}
                draft: {type: string, description: A document to query instead of the agreement in force}
            example: {question: who can learn user.contact}
      responses:
        '200':
          description: The answer, if the question is complete, and possible completions of the question.
          content:
            application/json:
              schema:
                type: object
                required: [completions]
                properties:
                  question: {type: string}
                  answer: {type: boolean}
                  sentence: {type: string}
                  path:
                    type: array
                    items:
                      type: object
                      required: [line, text]
                      properties: {line: {type: integer}, text: {type: string}}
                  ways:
                    type: array
                    description: Each way in which the data reaches the parties in question. docs/oversee/ask.md describes the members.
                    items:
                      type: object
                      required: [to, flow, needs_ticket, line, text, carries]
                      properties:
                        to: {type: [string, 'null']}
                        flow: {type: [string, 'null']}
                        needs_ticket: {type: boolean}
                        line: {type: integer}
                        text: {type: string}
                        carries: {type: array, items: {type: object, additionalProperties: true}}
                  notes: {type: array, items: {type: string}}
                  detail_notes:
                    type: array
                    description: The items of `notes` that the command's text output omits.
                    items: {type: string}
                  completions: {type: array, items: {type: string}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/modules:
    get:
      tags: [modules]
      operationId: listModules
      summary: List the submitted modules and workload releases, and show which are in force (parties only)
      responses:
        '200':
          description: The modules. Withdrawn modules are omitted.
          content:
            application/json:
              schema:
                type: object
                required: [modules]
                properties: {modules: {type: array, items: {$ref: '#/components/schemas/Module'}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [modules]
      operationId: submitModule
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Submit a module with its statement
      description: |
        The server parses the file and compiles it in a sandboxed worker. It then runs the module on synthetic records for each flow that
        names it. This takes a few seconds. A module that fails admission is refused, and the refusal is logged. The results of the trial
        runs appear in the report and do not cause a refusal. The statement must have the caller's own signature.

        `holdfast module submit` sends this request. To build the body manually:

            jq -n --slurpfile e ranker.statement --rawfile m <(base64 -w0 ranker.wasm) '{envelope: $e[0], module: $m}'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [envelope, module]
              properties:
                envelope: {$ref: '#/components/schemas/Envelope'}
                module: {type: string, contentEncoding: base64, description: 'The WebAssembly file, at most 16 MiB'}
      responses:
        '201': &module_receipt
          description: The operation was logged.
          headers: {Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Receipt'}
              example: {receipt: 57}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/modules/{hash}:
    parameters: [{$ref: '#/components/parameters/module'}]
    get:
      tags: [modules]
      operationId: showModule
      summary: Get a module's statement, signatures and report (access is logged)
      responses:
        '200':
          description: The module's details. The WebAssembly file is not included.
          content: {application/json: {schema: {$ref: '#/components/schemas/ModuleShown'}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [modules]
      operationId: withdrawModule
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: keep
          in: query
          description: Use it to reject a proposal. If this content is in force, the call fails with `module.in-force` and withdraws nothing.
          schema: {type: string, enum: [in-force]}
      summary: Withdraw a module (any required signer or the trustee)
      description: Flows stop running the module as of the log entry, and a workload's instances stop. Its statement cannot be used for another release.
      responses:
        '200': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/modules/{name}/log:
    parameters:
      - {name: name, in: path, required: true, description: The module name that the agreement's flows use., schema: {type: string}}
    get:
      tags: [modules]
      operationId: readModuleLog
      summary: Get a module's stderr output since the server started (trustee and overseer only)
      description: The access is logged before the output is returned. The entry's digest is SHA-256(salt || body).
      responses:
        '200':
          description: |
            At most 64 KiB of text, oldest first. Each run starts with a line that shows its time, the first 12 digits of the file's SHA-256
            and its outcome. Each line of the module's output is prefixed with two spaces, `|` and a space. Terminal control characters and
            invalid UTF-8 are replaced with `?`.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
          content: {text/plain: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/modules/{hash}/release:
    parameters: [{$ref: '#/components/parameters/module'}]
    post:
      tags: [modules]
      operationId: releaseModule
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Release a module whose statement has the required signatures
      description: As of the log entry, flows that name this module run this file. A workload's instances switch to this release.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Envelope'}}}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads:
    get:
      tags: [workloads]
      operationId: listWorkloads
      summary: List the agreement's workloads with their release, endpoints and instances (parties only)
      responses:
        '200':
          description: The workloads. The response has no byte counts or attempts.
          content:
            application/json:
              schema:
                type: object
                required: [workloads, sees_activity, sees_rollout]
                properties:
                  workloads: {type: array, items: {$ref: '#/components/schemas/Workload'}}
                  protocol: {type: integer, description: The server's protocol for gateways and mirrors}
                  sees_activity: {type: boolean, description: True if the caller may read each workload's activity}
                  sees_rollout: {type: boolean, description: True if the caller may read the status of rollouts}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [workloads]
      operationId: submitWorkload
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Submit a workload's release for approval (parties with a signing key)
      description: |
        The body is a statement with the predicate `urn:holdfast:workload:2`, which names each container's image and a hash of the settings.
        The statement becomes public, but not the envelope's `settings`. The predicate `urn:holdfast:workload:1` publishes the settings too. It has no images. The release is then shown, released and withdrawn under
        `/v1/modules/{hash}`, where the hash is the digest of the statement's subject. `holdfast workload submit` sends this request.

        For Kubernetes, the predicate is `urn:holdfast:kubernetes-workload:2`, and the body also has the manifests. They do not become
        public. Manifests that fail the checks get 400 `workload.manifest`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - {$ref: '#/components/schemas/Envelope'}
                - type: object
                  required: [envelope, manifests]
                  properties:
                    envelope: {$ref: '#/components/schemas/Envelope'}
                    manifests: {type: string, description: A `Manifests` document as JSON text of at most 4 MiB}
      responses:
        '201':
          description: The submission was logged.
          headers: {Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}}
          content:
            application/json:
              schema:
                type: object
                required: [receipt]
                properties:
                  receipt: {type: integer}
                  warnings: {type: array, items: {type: string}, description: As in `ModuleShown`. Absent if there are none}
              example: {receipt: 57}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/keys:
    get:
      tags: [workloads]
      operationId: listKeys
      summary: Get the public keys that a draft and an upload need (parties only)
      responses:
        '200':
          description: The signing keys of the enrolled parties by name, the log's key, and the key to which uploads are encrypted.
          content:
            application/json:
              schema:
                type: object
                required: [parties, log, gateway]
                properties: {parties: {type: object, additionalProperties: {type: string}}, log: {type: string}, gateway: {type: string}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/releases:
    get:
      tags: [workloads]
      operationId: listOfferedReleases
      summary: List the releases whose signatures the server collects (their signers and reviewers)
      responses:
        '200':
          description: At most one for each workload.
          content:
            application/json:
              schema: {type: object, required: [releases], properties: {releases: {type: array, items: {$ref: '#/components/schemas/OfferedRelease'}}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/releases/{workload}:
    parameters: [{$ref: '#/components/parameters/workload'}]
    get:
      tags: [workloads]
      operationId: showOfferedRelease
      summary: Show a release that waits for its agreement
      description: That the caller has seen it is logged after its submission. From then on, `/v1/modules/{hash}` shows it.
      responses:
        '200':
          description: How far the release is.
          content: {application/json: {schema: {$ref: '#/components/schemas/OfferedRelease'}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
    put:
      tags: [workloads]
      operationId: offerRelease
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Have the server collect a release's signatures (operator only)
      description: It replaces the workload's earlier offer. Once its agreement is in force, it is submitted in the operator's name.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [envelope]
              properties:
                envelope: {$ref: '#/components/schemas/Envelope'}
                manifests: {type: string, description: As in a submission}
                agreement: {type: string, description: The id of the proposal that it waits for}
      responses:
        '200':
          description: How far the release is.
          content: {application/json: {schema: {$ref: '#/components/schemas/OfferedRelease'}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/releases/{workload}/signatures:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: signOfferedRelease
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Add signatures to an offered release, and release it if it then has all
      description: Send `{}` after an adoption, to submit and release what has waited for it.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, properties: {envelope: {$ref: '#/components/schemas/Envelope'}}}}}
      responses:
        '200':
          description: How far the release is.
          content: {application/json: {schema: {$ref: '#/components/schemas/OfferedRelease'}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/workloads/{workload}/uploads:
    parameters: [{$ref: '#/components/parameters/workload'}]
    get:
      tags: [gateways]
      operationId: listWorkloadUploads
      summary: List what waits for the gateway (operator, trustee and gateway)
      responses:
        '200':
          description: '`uploads`, each with `name`, `tag`, `bytes`, `complete` and `at`.'
          content: {application/json: {schema: {type: object}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/workloads/{workload}/uploads/{upload}:
    parameters:
      - {$ref: '#/components/parameters/workload'}
      - {name: upload, in: path, required: true, description: '`image.ID`, `secret.COMMITMENT`, `pack.VOLUME` or `pack`', schema: {type: string}}
    get:
      tags: [gateways]
      operationId: readWorkloadUpload
      parameters:
        - {$ref: '#/components/parameters/GatewayProof'}
        - &upload_tag {name: tag, in: query, required: true, description: It differs for other content, schema: {type: string}}
        - &upload_offset {name: offset, in: query, schema: {type: integer}}
      summary: Read up to 4 MiB of a complete upload (gateway only)
      responses:
        '200':
          description: The bytes.
          content: {application/octet-stream: {schema: {type: string}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
    put:
      tags: [gateways]
      operationId: writeWorkloadUpload
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, *upload_tag, *upload_offset, {name: last, in: query, schema: {type: boolean}}]
      summary: Write up to 4 MiB of an upload (operator only)
      requestBody: {content: {application/octet-stream: {schema: {type: string}}}}
      responses:
        '200':
          description: The bytes are on the disk.
          content: {application/json: {schema: {type: object}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
    delete:
      tags: [gateways]
      operationId: deleteWorkloadUpload
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Delete an upload, or with `pack` the whole pack (operator, trustee and gateway)
      responses:
        '200':
          description: It no longer exists.
          content: {application/json: {schema: {type: object}}}
        '403': {$ref: '#/components/responses/Refused'}
        default: {$ref: '#/components/responses/Invalid'}
  /v1/workloads/{workload}/activity:
    parameters: [{$ref: '#/components/parameters/workload'}]
    get:
      tags: [workloads]
      operationId: workloadActivity
      summary: Get a workload's container states, byte counts and blocked attempts (auditors and the trustee only)
      description: A workload controls these values and could spell personal data in them. Gateways report byte counts once a minute.
      responses:
        '200':
          description: The totals of all instances since the workload first ran.
          content: {application/json: {schema: {$ref: '#/components/schemas/WorkloadActivity'}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/log-reads:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: recordWorkloadLogRead
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record a read of a workload's output (trustee only)
      description: The command `holdfast workload logs` sends this request before it prints output from a file on its own machine.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [digest, size_bytes]
              properties:
                digest: {type: string, pattern: '^[0-9a-f]{64}$', description: SHA-256(salt || output). The caller keeps the salt}
                size_bytes: {type: integer, minimum: 0}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/output:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: readWorkloadOutput
      parameters: [{$ref: '#/components/parameters/Ticket'}]
      summary: Read a workload's output (the trustee, or a party under `logs` with its ticket)
      description: |
        The server fetches the output from a gateway, and logs the read before it responds. A suspension or the ticket's end cuts the
        response off. The errors include 404 `workload.instance.unknown` if no gateway is in contact, and 503 `workload.logs.timeout`
        after 25 seconds, or 150 with `canary`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/OutputRequest'}}}
      responses:
        '200':
          description: At most the last 1 MiB of the output.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Holdfast-Salt: {$ref: '#/components/headers/Salt'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Output'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/output/{read}:
    parameters:
      - {$ref: '#/components/parameters/workload'}
      - {name: read, in: path, required: true, description: The `id` of one of a policy's `reads`, schema: {type: string}}
    put:
      tags: [gateways]
      operationId: deliverWorkloadOutput
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Deliver the output that a read waits for
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Output'}}}
      responses:
        '200':
          description: The output was passed on, or discarded if no read is waiting for it.
          content: {application/json: {schema: {type: object}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/rollout:
    parameters: [{$ref: '#/components/parameters/workload'}]
    get:
      tags: [workloads]
      operationId: workloadRollout
      summary: Get the status of a release, on Kubernetes or with `release-status` (operators, auditors and the trustee only)
      responses:
        '200':
          description: One fixed word. See docs/move-in/kubernetes.md.
          content:
            application/json:
              schema:
                type: object
                required: [version, status]
                properties:
                  version: {type: integer, description: 'The version of the release in force, or 0'}
                  runs_on: {enum: [runc], description: Absent for a cluster}
                  status: {enum: [no-release, no-deployer, pending, missing-image, missing-secret, refused, rolling-out, failed, ready]}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/comparisons/{hash}:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/module'}]
    get:
      tags: [workloads]
      operationId: workloadComparison
      summary: Get what a release changes in its images (its signers and reviewers only)
      description: A gateway compares them with those of the release that serves. The operator chooses the names, so treat them as untrusted text.
      responses:
        '200':
          description: The comparison, or why there is none.
          content: {application/json: {schema: {$ref: '#/components/schemas/Comparison'}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/comparisons/{hash}/reads:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/module'}]
    post:
      tags: [workloads]
      operationId: readWorkloadCode
      parameters: [{$ref: '#/components/parameters/Ticket'}]
      summary: Read the differences of changed files (the trustee, or a party under `code` with its ticket)
      description: The server logs the files' names before it responds. To continue, add the number of files to `skip`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [path, skip]
              properties:
                path: {type: string, description: 'A file or folder, as `/PATH` or `CONTAINER:/PATH`. Empty for all'}
                skip: {type: integer, minimum: 0}
      responses:
        '200':
          description: At most 100 files.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema:
                type: object
                required: [files, remaining]
                properties:
                  files: {type: array, items: {type: object, required: [file, text], properties: {file: {type: string}, text: {type: string}}}}
                  remaining: {type: integer}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/unrehearsed:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: skipRehearsal
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Let the release in force start without passing a rehearsal (trustee only)
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [version], properties: {version: {type: integer}}}}}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/manifests/{hash}:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/module'}]
    get:
      tags: [gateways]
      operationId: workloadManifests
      parameters:
        - {$ref: '#/components/parameters/GatewayProof'}
        - {name: proposed, in: query, description: 'With `true`, the release may still wait for signatures', schema: {type: boolean}}
      summary: Get the manifests or settings of a release that is not withdrawn
      responses:
        '200':
          description: The document as it was submitted.
          content:
            application/json:
              schema:
                anyOf:
                  - {$ref: '#/components/schemas/Manifests'}
                  - {type: object, required: [salt, containers], properties: {salt: {type: string}, containers: {type: array}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/accesses:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: recordWorkloadAccess
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record a command in a workload, or a load of data, before it begins (trustee only)
      description: The command `holdfast workload exec` sends this request. The workload's gateway can also record a `load`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [operation, machine, digest]
              properties:
                operation: {enum: [exec, load]}
                machine: {type: string}
                digest: {type: string, pattern: '^[0-9a-f]{64}$', description: A salted commitment to the details. The caller keeps the salt}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/checks:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [workloads]
      operationId: recordWorkloadCheck
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record a check of a cluster's border (trustee only)
      description: The check has passed if it has no findings. Only that result is public. `holdfast doctor --workload` sends this request.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [listener, findings]
              properties:
                listener: {type: string, description: The address and port that the canary tried to reach}
                findings: {type: array, maxItems: 64, items: {type: string, description: A single line}}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/sign-ins:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [gateways]
      operationId: recordStaffSignIn
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Use up a link to a staff port, and record the sign-in
      description: Once the entry is on disk, the policy lists the session until the ticket ends or the server restarts.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances:
    parameters: [{$ref: '#/components/parameters/workload'}]
    post:
      tags: [gateways]
      operationId: startInstance
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record the start of an instance
      description: |
        The version, hash and images must be those of the release in force. The receipt number identifies the instance. It replaces an
        earlier instance of the workload on the same machine.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '201': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    delete:
      tags: [workloads]
      operationId: stopInstance
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Stop an instance (the trustee, or the workload's gateway with its proof)
      responses:
        '200': *module_receipt
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}/policy:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: instancePolicy
      parameters: [{$ref: '#/components/parameters/GatewayProof'}]
      summary: Report an instance's state, and get the destinations and ports that it may use now
      description: |
        A gateway repeats this request continuously, and relays nothing while it fails. The errors include 403 `workload.release`
        (its release is withdrawn, or was replaced over ten minutes ago), 404 `workload.instance.unknown` (for example after a restore), and 409
        `workload.instance.stopped` or `workload.instance.replaced`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '200':
          description: The policy.
          content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}/connections:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: recordConnection
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record an outbound connection before it is opened, and reserve bytes for it
      description: A gateway that still has reserved bytes asks for none.
      requestBody: &reservation
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses: &grant
        '201':
          description: The entry is durable. The grant is smaller than the request if the limit has less left.
          content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}/reservations:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: reserveBytes
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Reserve more of a destination's byte limit for open connections
      requestBody: *reservation
      responses: *grant
  /v1/workloads/{workload}/instances/{instance}/reports:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: reportActivity
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Record totals and blocked attempts since the last report
      description: |
        The attempts become one log entry, and each endpoint's totals another. If one entry is refused, the others are still logged. Reports
        are also accepted during a suspension and after a stop.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '201':
          description: The report was logged.
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}/pieces:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: addSnapshotPieces
      summary: Append pieces to the instance's next snapshot
      parameters:
        - {$ref: '#/components/parameters/GatewayProof'}
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: batch, in: query, required: true, schema: {type: integer}, description: Counts the accepted batches. Batch 0 begins a snapshot and is empty}
        - {name: part, in: query, schema: {type: string, maxLength: 300}}
        - {name: reuse, in: query, schema: {type: boolean}, description: 'Take the whole part from the previous snapshot. In batch 0, reuse pieces without decrypting them'}
        - {name: stage, in: query, schema: {type: boolean}, description: 'Only store the pieces, for a later batch or attempt'}
      requestBody:
        description: For each piece, its SHA-256, a varint length and its bytes. A length of 0 leaves the bytes out.
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        '200':
          description: The positions of the pieces whose bytes are needed. The batch is accepted only if there are none.
          content: {application/json: {schema: {type: object, required: [needed], properties: {needed: {type: array, items: {type: integer}}}}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/instances/{instance}/snapshots:
    parameters: [{$ref: '#/components/parameters/workload'}, {$ref: '#/components/parameters/instance'}]
    post:
      tags: [gateways]
      operationId: reportSnapshot
      parameters: [{$ref: '#/components/parameters/GatewayProof'}, {$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Complete a snapshot, or record its failure, restoration or test
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '201':
          description: It is logged. The receipt is the number of a new snapshot.
          content: {application/json: {schema: {type: object, required: [receipt], properties: {receipt: {type: integer}}}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/snapshots:
    parameters: [{$ref: '#/components/parameters/workload'}]
    get:
      tags: [workloads]
      operationId: listSnapshots
      summary: List the stored snapshots, newest first (trustee and gateway)
      responses:
        '200':
          description: The snapshots, and the state of the last one on each running machine.
          content:
            application/json:
              schema:
                type: object
                required: [snapshots]
                properties:
                  logged: {type: integer, description: 'The last snapshot in the log, which may have expired. 0 if there is none'}
                  replaced: {type: object, additionalProperties: {type: integer}, description: 'By machine, the entry of the last restore or move that replaced its volumes, or 0'}
                  generation: {type: integer, description: 'The count of the writes of the caller''s mirror'}
                  running: {type: array, items: {type: string}, description: The machines whose gateways are in contact}
                  mounts: {type: object, additionalProperties: {type: string}, description: 'By machine, the mount point of its current volumes'}
                  machines:
                    type: array
                    items:
                      type: object
                      properties:
                        machine: {type: string}
                        last: {enum: [pending, saved, failed]}
                        stored_bytes: {type: integer, description: The new data of the snapshot in progress}
                        test:
                          type: object
                          properties: {result: {enum: [pending, passed, failed, skipped]}, snapshot: {type: integer}, untested: {type: array, items: {type: string}}, proven: {enum: [true]}}
                  snapshots:
                    type: array
                    items:
                      type: object
                      properties:
                        snapshot: {type: integer}
                        at: {type: string, format: date-time}
                        machine: {type: string}
                        version: {type: integer, description: Of the release}
                        size_bytes: {type: integer}
                        final: {type: boolean, description: It was taken for a handover}
                        marked: {type: boolean, description: It may be inconsistent}
                        handed_over: {type: boolean, description: It is a final snapshot of the previous trustee}
                        restored: {type: boolean}
                        machine_running: {type: boolean}
                        gaps: {type: array, items: {type: string}, description: 'What it lacks, such as `instant` or `unlisted/VOLUME`'}
                        parts: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [workloads]
      operationId: askForSnapshot
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: check, in: query, schema: {enum: [pieces, restore]}, description: '`pieces` decrypts every reused piece. `restore` takes no snapshot, and tests the newest one'}
      summary: Make a snapshot due now (trustee only)
      responses:
        '202':
          description: The gateways take it after their next policy.
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/snapshots/{snapshot}:
    parameters: [{$ref: '#/components/parameters/workload'}, {name: snapshot, in: path, required: true, schema: {type: integer}}]
    get:
      tags: [gateways]
      operationId: readSnapshot
      summary: Read a page of one part of a snapshot
      parameters:
        - {$ref: '#/components/parameters/GatewayProof'}
        - {name: part, in: query, required: true, schema: {type: string}}
        - {name: from, in: query, required: true, schema: {type: integer}, description: 0 for the first page}
        - {name: to, in: query, schema: {type: integer}, description: The piece before which to stop. The default is the end}
      responses:
        '200':
          description: About 4 MiB of the part.
          headers: {Holdfast-Next: {schema: {type: integer}, description: '`from` for the next page, or 0 after the last'}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{workload}/snapshots/{snapshot}/deletion:
    parameters: [{$ref: '#/components/parameters/workload'}, {name: snapshot, in: path, required: true, schema: {type: integer}}]
    post:
      tags: [custody]
      operationId: relayVolumeDeletion
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Have the old gateway delete the volumes of a final snapshot
      description: After a confirmed handover, the old server passes the successor's `ask` to the gateway, and the gateway's `done` back.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [step], properties: {step: {enum: [ask, look, done]}}}}}
      responses:
        '200':
          description: The state since this server's start.
          content: {application/json: {schema: {type: object, properties: {asked: {type: boolean}, deleted: {type: boolean}}}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/status:
    get:
      tags: [governing]
      operationId: status
      summary: Get the server status (trustee and overseer; other parties get their findings and what `/v1/orders` returns)
      responses:
        '200':
          description: |
            The agreement, expiry dates, log size, remaining limits, unfinished erasures and storage. It also shows when the server
            certificate and the client CA certificate expire, with `warnings` if one expires within 30 days. `indexes` has the `state`
            of each declared index, which is `ready` once it can be queried. `trustee`, `trustee-since`, `rollback-check`, `escrow-threshold`,
            `keyholders`, `handover`, `holders`, `successions`, `rehearsal`, `snapshots` and `gaps` describe who holds the data and the shares.
            An item of `snapshots` has `test` once the workload's snapshot was tested: `at`, `snapshot`, `result` (`passed` or `failed`)
            and `untested` (a list out of `vault`, `destinations`, `mirror` and `ports`). It has the `gaps` of the last good snapshot, or `lost`.
            Under `test-every`, it has `test-overdue`, and `proven` with `snapshot`, `at`, `expired`, and usually `saved` and `age-seconds`.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: true
                properties:
                  attention-partial: {type: boolean, description: Present if the caller does not get every finding}
                  attention:
                    description: The findings, with the most severe first. The manual's page "Findings" lists the kinds.
                    type: array
                    items:
                      type: object
                      required: [kind, id, severity, text, parties, entries, since, reported_by, values]
                      properties:
                        kind: {type: string}
                        id: {type: string}
                        severity: {type: string, enum: [critical, warning, info]}
                        text: {type: string}
                        parties: {type: array, items: {type: string}}
                        entries: {type: array, items: {type: integer}}
                        since: {type: string, format: date-time}
                        reported_by: {type: string}
                        values: {type: object, additionalProperties: {type: string}}
                        revision: {type: string, description: 'Changes with any fact of the finding. Absent for the severity `info`, and for `erasure.unfinished` without entries'}
                        acknowledged: {$ref: '#/components/schemas/Acknowledgement'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [governing]
      operationId: acknowledgeFinding
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Acknowledge a finding in the caller's own status
      description: |
        The finding stays in `attention`, and has `acknowledged` until its revision changes. Only the caller's party gets that member.
        Repeating a request returns the first response.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [revision, note]
              properties:
                revision: {type: string}
                note: {type: string, description: One line of at most 1000 bytes}
            example: {revision: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08, note: The operator repairs it on Monday.}
      responses:
        '200':
          description: The acknowledgement was logged and stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Acknowledgement'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/jobs:
    post:
      tags: [jobs]
      operationId: startJob
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Start a job for a flow that makes a product (trustee only)
      description: |
        The module runs over all subjects, except those who are restricted, being erased or excluded by their choices. Jobs run in the
        background, in the order in which they were started. After a server restart, a job runs again from the beginning. Its product stays
        in custody.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [flow]
              properties: {flow: {type: string}}
            example: {flow: train}
      responses:
        '201':
          description: The job was logged. Its number is the index of that entry, except on a server that was restored from a backup.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
            Location: {schema: {type: string}, description: The URL of the job's status}
          content:
            application/json:
              schema: {type: object, required: [job], properties: {job: {type: integer}}}
              example: {job: 5012}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [jobs]
      operationId: listJobs
      summary: List the active jobs and the last 100 that ended (trustee and overseer only)
      responses:
        '200':
          description: The jobs, in the order in which they were started.
          content:
            application/json:
              schema:
                type: object
                required: [jobs]
                properties:
                  jobs: {type: array, items: {$ref: '#/components/schemas/Job'}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/jobs/{job}:
    parameters:
      - {name: job, in: path, required: true, schema: {type: integer}, description: The job's number}
    get:
      tags: [jobs]
      operationId: showJob
      summary: Get a job's progress (trustee and overseer only)
      responses:
        '200':
          description: The status of the job.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Job'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [jobs]
      operationId: cancelJob
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Cancel a job without making a product (trustee only)
      description: |
        A restored log reuses indices. For a job that started after a restore, passing its index instead of its number returns 409
        `job.stale`.
      responses:
        '200':
          description: The cancellation was logged.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema: {type: object, required: [receipt], properties: {receipt: {type: integer}}}
              example: {receipt: 5013}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/root-key/rotation:
    post:
      tags: [governing]
      operationId: rotateRootKey
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: Holdfast-Confirm, in: header, description: 'Also destroys the earlier root keys, which earlier backups need', schema: {type: string, const: data-loss}}
      summary: Rotate the root key and rewrap every data key (trustee only)
      responses:
        '200':
          description: The key was rotated. Records were not rewritten.
          content:
            application/json:
              schema: {type: object, required: [subjects], properties: {subjects: {type: integer}}}
              example: {subjects: 3000}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/tickets:
    get:
      tags: [governing]
      operationId: tickets
      security: []
      summary: List the tickets for just-in-time access and their status
      description: This route is public, because the same information is in the log. An order approves or refuses a ticket.
      responses:
        '200':
          description: The waiting and open tickets, and the most recent other tickets, oldest first.
          content:
            application/json:
              schema:
                type: object
                required: [agreement, tickets]
                properties:
                  agreement: {type: string}
                  tickets: {type: array, items: {$ref: '#/components/schemas/Ticket'}}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [governing]
      operationId: askTicket
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Request a ticket for temporary access to a flow, or to a workload's output or administration (its recipient only)
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [flow, purpose]
              additionalProperties: false
              properties:
                flow: {type: string, description: 'A flow, or a workload with `logs` or `staff`'}
                engineer: {type: string, minLength: 1, maxLength: 200, description: 'Who will use the ticket. Required for a workload, and refused for a flow. It is not public'}
                account: {type: string, minLength: 1, description: 'For a workload with `rights: mirror`, the id of the account that becomes an administrator. It is not public'}
                staff: {type: boolean, description: 'Asks for the staff ports of a workload that also has `logs`. `account` implies it'}
                code: {type: boolean, description: Asks to read what a workload's releases change in their files}
                purpose: {type: string, minLength: 1, maxLength: 500, description: 'A single line. It is public, so it must not identify a person'}
                for: {type: string, pattern: '^[1-9][0-9]*[hm]$', description: 'The duration, counted from approval. Defaults to the maximum that the agreement allows'}
                subjects: {type: integer, minimum: 1, description: 'For a flow, the maximum number of subjects. Defaults to 1'}
            example: {flow: support, purpose: a login that is lost, for: 2h, subjects: 5}
      responses:
        '201':
          description: The request was logged. The ticket waits up to 7 days for approval.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema: {type: object, required: [ticket], properties: {ticket: {type: integer}, staff: {enum: [rights, port]}}}
              example: {ticket: 1041}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/tickets/{ticket}:
    parameters: [{name: ticket, in: path, required: true, schema: {type: integer, minimum: 0}, example: 1041}]
    delete:
      tags: [governing]
      operationId: endTicket
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: End a ticket early (requester, approver or trustee only)
      responses:
        '200':
          description: The change was logged. The ticket grants no further access.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema: {type: object, required: [receipt], properties: {receipt: {type: integer}}}
              example: {receipt: 1077}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/tickets/{ticket}/links:
    parameters: [{name: ticket, in: path, required: true, schema: {type: integer, minimum: 0}, example: 1041}]
    post:
      tags: [governing]
      operationId: createStaffLinks
      summary: Get a single-use link to each host of the workload's staff ports (requester only)
      description: |
        The ticket must be for staff, and open. Nothing is logged until a link is used. A conflict means that the ticket opens no port
        (ticket.port), or that no gateway serves one (workload.staff.unserved). `holdfast ticket open` sends this request.
      responses:
        '201':
          description: The links. A GET of one sets the staff cookie, and redirects to `/`.
          content:
            application/json:
              schema:
                type: object
                required: [ticket, workload, expires, until, links]
                properties:
                  ticket: {type: integer}
                  workload: {type: string}
                  expires: {type: string, format: date-time, description: When the unused links expire}
                  until: {type: string, format: date-time, description: When the ticket ends}
                  links:
                    type: array
                    items:
                      type: object
                      required: [port, host, url]
                      properties: {port: {type: string}, host: {type: string}, url: {type: string}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/notices:
    get:
      tags: [governing]
      operationId: notices
      summary: List erasure notices for subjects that the caller received through flows with `erase-within`
      description: Returns the oldest 500 unacknowledged notices. A party that is suspended or has left the agreement can also call this route.
      parameters:
        - {name: after, in: query, description: Skips the notices up to and including this number, schema: {type: integer, minimum: 0}}
      responses:
        '200':
          description: The notices. Each is a log entry with its receipt.
          content:
            application/json:
              schema:
                type: object
                required: [party, waiting, notices]
                properties:
                  party: {type: string}
                  waiting: {type: integer, description: The total number of unacknowledged notices}
                  notices:
                    type: array
                    items:
                      type: object
                      required: [notice, pseudonym, erased, due, entry, proof]
                      properties:
                        notice: {type: integer, description: The index of the log entry}
                        pseudonym: {type: string, description: The pseudonym that accompanied each release}
                        erased: {type: string, format: date-time}
                        due: {type: string, format: date-time}
                        entry: {type: string, description: 'The `erasure.done` entry, exactly as it appears in the log'}
                        private: {type: string, description: 'The entry''s private part, if it has one. It contains the pseudonym'}
                        proof: {type: string, description: 'The receipt, a C2SP tlog-proof'}
              example: {party: bytedance, waiting: 0, notices: []}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/notices/{notice}/acknowledgement:
    parameters: [{name: notice, in: path, required: true, schema: {type: integer, minimum: 0}, example: 1077}]
    post:
      tags: [governing]
      operationId: acknowledgeNotices
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Confirm that the caller has erased its copies for this notice and all earlier ones
      responses:
        '200':
          description: The acknowledgement was logged. A repeated call acknowledges nothing and returns no receipt number.
          content:
            application/json:
              schema: {type: object, required: [acknowledged], properties: {acknowledged: {type: integer}, receipt: {type: integer}}}
              example: {acknowledged: 3, receipt: 1080}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/notices/outcomes:
    post:
      tags: [governing]
      operationId: reportOutcome
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: State the outcome of some notices, and leave the others pending
      description: Each outcome except `incomplete` acknowledges the listed notices. See docs/develop/notices.md.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [outcome, notices]
              additionalProperties: false
              properties:
                outcome: {$ref: '#/components/schemas/ErasureOutcome'}
                notices: {type: array, minItems: 1, maxItems: 500, items: {type: integer, minimum: 0}, description: In ascending order}
            example: {outcome: checked, notices: [1077, 1079]}
      responses:
        '200':
          description: The outcome was logged. Notices that are not pending, or have this outcome already, are skipped. If all are, there is no receipt number.
          content:
            application/json:
              schema: {type: object, required: [recorded], properties: {recorded: {type: integer}, receipt: {type: integer}}}
              example: {recorded: 2, receipt: 1080}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/erasures/{token}:
    parameters: [{name: token, in: path, required: true, schema: {$ref: '#/components/schemas/ErasureToken'}, example: eR2x9}]
    get:
      tags: [subjects]
      operationId: erasureProgress
      security: []
      summary: See whether the app and each recipient have finished an erasure (no client certificate required)
      description: If a restore has lost the erasure's entry, the response is 409 `erasure.token.restored`. See docs/operate/subject-requests.md.
      responses:
        '200':
          description: The parties that were notified. Others may hold a copy too.
          content:
            application/json:
              schema:
                type: object
                required: [erased, legal_hold, recipients]
                properties:
                  erased: {type: string, format: date, description: The day (UTC) on which the vault finished}
                  legal_hold: {type: boolean, description: True if the erasure kept records under a legal hold}
                  id_refused_until: {type: string, format: date, description: The last day on which a write under the erased id is refused}
                  snapshots:
                    type: array
                    description: Each workload that has snapshots
                    items:
                      type: object
                      required: [workload]
                      properties:
                        workload: {type: string}
                        until: {type: string, format: date, description: The day by which its last snapshot with the person ends. Absent while that is not known}
                  unnotified: {type: array, items: {type: string}, description: 'The parties that received the person through a flow without `erase-within`'}
                  recipients:
                    type: array
                    items:
                      type: object
                      required: [party, app, finished]
                      properties:
                        party: {type: string}
                        app: {type: boolean, description: True for the party in `mirrored-by` at the time of the erasure}
                        finished: {type: boolean, description: True once the party has acknowledged its notice. See `outcome` for what may remain}
                        due: {type: string, format: date, description: Present until it has finished}
                        overdue: {type: boolean}
                        by_hand: {type: boolean, description: Present while erasures in the app wait for somebody to act}
                        outcome: {$ref: '#/components/schemas/ErasureOutcome'}
                        caveat: {type: string, description: 'Whose claim the outcome is, and what was not searched'}
              example: {erased: '2026-11-23', legal_hold: false, recipients: [{party: bytedance, app: false, finished: true}]}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/enrolments:
    post:
      tags: [governing]
      operationId: enrol
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      security: []
      summary: Redeem an invitation for a client certificate (no client certificate required)
      description: |
        `holdfast enrol` calls this route; see docs/operate/production.md. An invitation works once. Until it expires, a repeat with the same keys
        returns the same certificate, with or without `Idempotency-Key`. Other keys get 409 `invitation.used`. A server without the
        `enrolment` section returns 403 `enrolment.off`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [secret, signing-request]
              additionalProperties: false
              properties:
                secret: {type: string, description: 'The invitation''s secret, in base64url'}
                signing-request: {type: string, description: A PKCS#10 request in PEM. Only its key is used}
                signing-key: {type: string, description: 'For a signing party: its public key, with the party''s name'}
                signature:
                  type: string
                  description: |
                    With `signing-key`: its Ed25519 signature in base64url. It covers `holdfast enrolment 1`, a zero byte, the SHA-256 of the
                    certificate authority's SubjectPublicKeyInfo and that of the secret's bytes (both in lower-case hex), and `signing-request`.
      responses:
        '201':
          description: The certificate in PEM, and the fingerprint that the trustee sees.
          content:
            application/json:
              schema: {type: object, required: [certificate, fingerprint], properties: {certificate: {type: string}, fingerprint: {type: string}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/succession:
    get:
      tags: [custody]
      operationId: announcement
      security: []
      summary: Get the successor's signed address and certificate authority
      responses:
        '200':
          description: A signed note. Its text is the line `holdfast successor 1`, and a JSON object with `address`, `authority`, `log` and `admitted`.
          content: {text/plain: {schema: {type: string}}}
        '204': {description: This server has not taken over in a planned handover.}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/succession/certificates:
    post:
      tags: [custody]
      operationId: followHandover
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      security: []
      summary: Exchange a logged certificate of the previous trustee for one of this server
      description: The new certificate has the same key, and every revocation of the old one covers it. See docs/operate/succession.md.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [certificate, signing-request, endorsement]
              properties:
                certificate: {type: string, description: In PEM}
                signing-request: {type: string, description: A PKCS#10 request in PEM for the certificate's key}
                endorsement:
                  type: string
                  description: |
                    The party's Ed25519 signature in base64, or empty for an admitted party. It covers the line `holdfast tls key 1`, and a line
                    with the SHA-256 of the certificate's SubjectPublicKeyInfo in lower-case hex.
      responses:
        '201':
          description: The certificate and its authority, in PEM.
          content:
            application/json:
              schema: {type: object, required: [certificate, authority], properties: {certificate: {type: string}, authority: {type: string}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '403': {$ref: '#/components/responses/Refused'}
        '415': {$ref: '#/components/responses/Media'}
        default: {$ref: '#/components/responses/Unauthenticated'}
  /v1/certificate/renewal:
    post:
      tags: [governing]
      operationId: renewCertificate
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: when
          in: query
          description: Renew only in the last third of the certificate's lifetime, or if an earlier certificate authority issued it.
          schema: {type: string, const: due}
      summary: Renew the client certificate of this connection (parties and gateways only)
      description: |
        The new certificate has the same key, identity, lifetime and start of validity, and every revocation of the old one covers it. The server
        stores nothing, so a repeat returns another equivalent certificate. A gateway must send `Holdfast-Gateway-Proof`.
      responses:
        '201':
          description: The new certificate and the server's current `ca.crt`, both in PEM.
          content:
            application/json:
              schema: {type: object, required: [certificate, authority], properties: {certificate: {type: string}, authority: {type: string}}}
        '204': {description: The certificate is not due.}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '429': {$ref: '#/components/responses/Exhausted'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/orders:
    get:
      tags: [governing]
      operationId: orders
      security: []
      summary: List the orders in effect and the agreement in force
      description: This route is public, because the same information is in the log.
      responses:
        '200':
          description: |
            The active suspensions, the revoked certificates, and the emergencies (break-glass access) that are open or awaiting review,
            oldest first.
          content:
            application/json:
              schema:
                type: object
                required: [agreement, version, suspended]
                properties:
                  agreement: {type: string}
                  version: {type: integer}
                  suspended: {type: array, items: {$ref: '#/components/schemas/Suspension'}}
                  emergencies: {type: array, items: {$ref: '#/components/schemas/Emergency'}}
                  tickets: {type: array, items: {$ref: '#/components/schemas/Ticket'}, description: The waiting and open tickets}
                  staff:
                    type: array
                    description: The delegations in force. The person's name is in the private part of the entry `receipt`
                    items:
                      type: object
                      required: [party, key, powers, until, receipt]
                      properties:
                        party: {type: string}
                        key: {type: string}
                        powers: {type: array, items: {type: string, enum: [read, decide-tickets, review-emergencies, suspend]}}
                        until: {type: string, format: date-time}
                        receipt: {type: integer}
                  notices:
                    type: array
                    description: The recipients that have unacknowledged erasure notices
                    items:
                      type: object
                      required: [party, waiting, overdue, due]
                      properties: {party: {type: string}, waiting: {type: integer}, overdue: {type: integer}, due: {type: string, format: date-time}}
                  erasure_outcomes:
                    type: array
                    description: What the mirror, and any other party that states outcomes, claims about its erasures over the whole log
                    items:
                      type: object
                      required: [party, counts, caveat]
                      properties: {party: {type: string}, counts: {type: object, additionalProperties: {type: integer}}, caveat: {type: string}}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [governing]
      operationId: giveOrder
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - name: Holdfast-Staff-Name
          in: header
          description: Required with a delegation. The 32-byte salt followed by the person's name in UTF-8, in base64url without padding.
          schema: {type: string}
      security: []
      summary: Submit a signed order (no client certificate required)
      description: |
        Parties use an order to suspend or resume something. The signatures alone authorise it, so anyone can deliver it. It takes effect as
        of its log entry. `holdfast suspend` creates and sends an order.
      requestBody:
        required: true
        content:
          text/plain:
            schema: {type: string, maxLength: 16384}
            example: |
              Holdfast order
              agreement: us-users
              order: suspend party bytedance
              signed: 2026-12-21T13:30:00.000Z

              — treasury 6mFHIQ…
      responses:
        '201':
          description: The order was logged.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema:
                type: object
                required: [order, says, at, receipt]
                properties:
                  order: {type: string, description: The SHA-256 of the order's text}
                  says: {type: string}
                  at: {type: string, format: date-time}
                  receipt: {type: integer}
        '400': {$ref: '#/components/responses/Invalid'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '501': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/clock:
    post:
      tags: [governing]
      operationId: confirmClock
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Confirm that the server's clock is correct (trustee only)
      description: |
        Operations that were refused with `clock.unknown` or `clock.stepped` resume with the confirmed time. Retention also uses that time.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [time]
              properties:
                time: {type: string, format: date-time, description: The value of `clock.machine` in the status. The clock may have advanced by up to ten minutes since}
            example: {time: '2026-11-23T22:00:00.000Z'}
      responses:
        '200':
          description: The confirmation was logged.
          headers:
            Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
          content:
            application/json:
              schema: {type: object, required: [receipt], properties: {receipt: {type: integer}}}
              example: {receipt: 5013}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/mirror/reports:
    post:
      tags: [gateways]
      operationId: reportMirror
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: State whom to withhold, and what fails or waits (the party in `mirrored-by` only)
      description: |
        The start and the end of each condition are logged, without ids or counts, and become findings. The trustee's status has the
        last report as `mirror`, with `reported`, `age_seconds`, `party`, `copying`, `pauses`, `health` and the number of `withheld` people. It also has `failing`,
        `can_erase` and `failing_statement`, which are all that the operator's `mirror` has. The trustee, overseers and the operator also get
        `mirror-fault` while the mirror is `unreported` since the server started, `silent` for 5 minutes, or `failing`. For a common error,
        the trustee gets its code in place of `failing`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '200':
          description: The counts that the trustee has confirmed since the last report, by pause.
          content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/mirror/rights:
    post:
      tags: [gateways]
      operationId: reportRights
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: List the app's administrators, and learn which rights to change (the party in `mirrored-by` only)
      description: |
        The mirror calls this every second. The server logs each change as `workload.rights` before it responds. The trustee's status has the
        last report as `mirror.staff`, with `enforced`, `administrators`, `other_administrators`, `failing` and `age_seconds`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
      responses:
        '200':
          description: What the mirror must do.
          content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/mirror/confirmations:
    post:
      tags: [governing]
      operationId: confirmMirrorPause
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Let a pause of the mirror go ahead, or ask it about the erasures that wait (trustee only)
      description: |
        A confirmation is refused if more than `count` wait. With `erasures`, the mirror lists the waiting erasures, or previews or retries that
        of `subject`. Its answer is in the trustee's status as `mirror.answer` for 30 seconds, with the receipt as `entry`. Either request expires
        unless the mirror fetches it within 30 seconds.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - {type: object, required: [pause, count], properties: {pause: {type: string}, count: {type: integer}}}
                - {type: object, required: [erasures], properties: {erasures: {enum: [list, preview, retry]}, subject: {type: string}}}
            example: {pause: missing-people, count: 1}
      responses:
        '200':
          description: The confirmation is logged. The pause leaves the status once the mirror has applied it.
          content:
            application/json:
              schema: {type: object, required: [receipt], properties: {receipt: {type: integer}}}
              example: {receipt: 5013}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/recovery/settlement:
    post:
      tags: [governing]
      operationId: settleRecovery
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Accept what a restore has lost, and release data again (trustee only)
      description: |
        A restored server whose log may lack entries releases nothing.
        If a recovered log has restrictions, objections or erasures that match nobody, flows withhold everybody who is not in the backup
        (`recovery.unsettled`). `recovery.entries` in the status lists those requests. Repeat them first. The decision is logged as `recovery.settled`.
      responses:
        '200':
          description: Nobody is withheld any more. `settled` is false if nobody was, and nothing is logged then.
          content:
            application/json:
              schema: {type: object, required: [settled], properties: {settled: {type: boolean}, receipt: {type: integer}}}
              example: {settled: true, receipt: 5013}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/backup:
    post:
      tags: [governing]
      operationId: backup
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Take a consistent online backup (trustee only)
      description: |
        Both directories must be new or empty. Neither may be inside the other or inside the server's data directory. If the store lacks
        uploaded files, the backup is written without them, and the response is 500 `vault.files.missing`.
        With `rotate` in place of the directories, the server uses its configured folders, checks the backup, and deletes expired ones.
        The value `place` replaces the backup at its backup place instead.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              oneOf: [{required: [directory, keys_directory]}, {required: [rotate], maxProperties: 1}]
              properties:
                rotate: {type: string, enum: [always, if-due, place]}
                directory: {type: string, description: An absolute path on the server for the records}
                keys_directory: {type: string, description: An absolute path on the server for the wrapped keys. Store them separately from the records}
            example: {directory: /backup/records, keys_directory: /vault/keys}
      responses:
        '200':
          description: The result of `rotate`. The directories are those of the last good backup.
          content:
            application/json:
              schema:
                type: object
                oneOf: [{required: [taken, directory, keys_directory, keep, pruned]}, {required: [place, entries, bytes, key_bytes]}]
                properties:
                  place: {type: string}
                  entries: {type: integer, description: The size of the log in the backup}
                  bytes: {type: integer, description: What was sent to the place}
                  key_bytes: {type: integer, description: The part of that which is data keys}
                  taken: {type: boolean}
                  directory: {type: string}
                  keys_directory: {type: string}
                  keep: {type: string}
                  pruned: {type: array, items: {type: string}}
                  checked: {type: object, additionalProperties: {type: integer}, description: 'Counts of entries, records, files and snapshots'}
        '204': {description: The backup is complete.}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/escrow/backups:
    post:
      tags: [custody]
      operationId: fetchEscrowBackup
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Fetch an encrypted backup (keyholders only)
      description: Each request is logged, and gets new shares. While another transfer runs, the response is 503 `escrow.busy`.
      requestBody:
        description: The 16-byte ids of the units that the caller already has.
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        '200':
          description: Encrypted frames, as described in `src/escrow/README.md`. A complete transfer ends with the signed manifest.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/escrow/backups/{backup}/stored:
    parameters: [{name: backup, in: path, required: true, description: The `entry` in the manifest of the caller's last backup, schema: {type: integer}}]
    post:
      tags: [custody]
      operationId: confirmEscrowBackup
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Report that a backup has replaced the previous one (keyholders only)
      responses:
        '204': {description: The report was logged.}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/escrow/rehearsals:
    post:
      tags: [custody]
      operationId: reportRehearsal
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Report the result of a rehearsal (only the party that its order names)
      description: The transfer key changes afterwards, so each keyholder's next fetch is a whole backup.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [order, backup, result]
              properties:
                order: {type: string, description: "The SHA-256 of the order's text, in hex"}
                backup: {type: integer, description: The `entry` in the manifest of the tested copy}
                result: {type: string, enum: [passed, failed]}
      responses:
        '204': {description: The result was logged.}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/escrow/private/{path}:
    parameters: [{name: path, in: path, required: true, description: As for `/log/private`, schema: {type: string}, example: entries/000.p/3}]
    get:
      tags: [custody]
      operationId: encryptedPrivateBundle
      summary: Get the encrypted private parts of an entry bundle (keyholders and the successor only)
      responses:
        '200':
          description: One encrypted frame.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/handover:
    post:
      tags: [custody]
      operationId: startHandover
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Start or resume a planned handover (successor only)
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [agreement, url]
              properties:
                agreement: {type: string, description: The signed version that names the caller as the trustee}
                url: {type: string, description: The HTTPS address of the successor's server}
                console: {type: string, description: 'The HTTPS address of its console, to which people''s receipts then lead'}
      responses:
        '200':
          description: The handover is logged. This server continues to serve.
          content:
            application/json:
              schema:
                type: object
                required: [key]
                properties: {key: {type: string, description: "The transfer key, encrypted to the successor's signing key, in base64"}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/handover/copy:
    post:
      tags: [custody]
      operationId: copyForHandover
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Fetch the encrypted store (successor only)
      requestBody:
        description: The 16-byte ids of the units that the caller already has.
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        '200':
          description: Encrypted frames, as described in `src/escrow/README.md`. A complete transfer ends with the signed manifest.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/handover/stop:
    post:
      tags: [custody]
      operationId: stopForHandover
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Stop the service for a handover (successor only)
      description: Workloads first take their final snapshots, and resume if the request is not repeated within 15 seconds. Then callers get 503 `handover.moved`, with the successor's address in `where`.
      responses:
        '200':
          description: Repeat the request until `frozen` is true. The server is unreachable for a moment in between.
          content:
            application/json:
              schema:
                type: object
                required: [frozen]
                properties:
                  frozen: {type: boolean, description: The store no longer changes}
                  saving: {type: array, items: {type: string}, description: The workloads whose final snapshots are not complete}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/handover/confirmation:
    post:
      tags: [custody]
      operationId: confirmHandover
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      summary: Have this server destroy its keys (successor only)
      requestBody:
        required: true
        description: A checkpoint that the successor's log key has signed, with more entries than this server has.
        content: {text/plain: {schema: {type: string}}}
      responses:
        '204': {description: 'The server destroys its keys. When it has finished, this route also responds with 503 `handover.moved`.'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/Large'}
        '415': {$ref: '#/components/responses/Media'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/receipts/{index}:
    parameters: [{$ref: '#/components/parameters/index'}]
    get:
      tags: [governing]
      operationId: receipt
      summary: Get the receipt (inclusion proof) for a receipt number
      responses:
        '200':
          description: A C2SP tlog-proof v1. Save it as a `.tlog-proof` file.
          content: {text/plain: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '404': {$ref: '#/components/responses/NotFound'}
  /v1/entries/{index}:
    parameters: [{$ref: '#/components/parameters/index'}]
    get:
      tags: [governing]
      operationId: entry
      summary: Get the exact bytes of a log entry
      responses:
        '200':
          description: Canonical JSON (RFC 8785). docs/reference/evidence.md lists the kinds of entries and their members.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: true
                properties:
                  file: {type: string, description: 'In a `released` entry, the field whose file was downloaded or linked, such as `posts.video`'}
                  link: {type: integer, description: 'In a `released` entry, the lifetime of the link in seconds'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '404': {$ref: '#/components/responses/NotFound'}
  /v1/entries/{index}/private:
    parameters: [{$ref: '#/components/parameters/index'}]
    get:
      tags: [governing]
      operationId: privatePart
      summary: Get the exact bytes of an entry's private part
      description: |
        Available to auditors, the party that caused the entry, the recipient of its notice, and its subject. The SHA-256 of the private
        part equals the entry's `private` field. Entries have a private part only if the agreement names `auditors`.
      responses:
        '200':
          description: Canonical JSON (RFC 8785).
          content: {application/json: {schema: {type: object, additionalProperties: true}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/private/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The same path as for an entry bundle, such as `entries/000` or `entries/x001/234.p/7`. Do not encode the slashes.
        schema: {type: string}
        example: entries/000.p/3
    get:
      tags: [evidence]
      operationId: privateBundle
      summary: Get the private parts of an entry bundle (auditors only)
      responses:
        '200':
          description: The same layout as an entry bundle. An entry without a private part has an empty slot.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Refused'}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/checkpoint:
    get:
      tags: [evidence]
      operationId: checkpoint
      security: []
      summary: Get the signed checkpoint with the log's size and root hash
      responses:
        '200':
          description: A C2SP tlog-checkpoint, followed by the witnesses' cosignatures (C2SP tlog-cosignature).
          content:
            text/plain:
              schema: {type: string}
              example: |
                log.example/ev
                3
                LpVHl4uNpWDsqvB6sYnWeZ7MU80vVsLwGGbQH3C3ik8=

                — log.example/ev 66YUcW2mE83IaFfSo4Q+P3Ff1sr3N+6gnhTPj7HNkq7V0LWIFrldM3Ri0PD18YkU72bQ55qCwD03gCk//HEuaMGecQQ=
        '503': {$ref: '#/components/responses/Unavailable'}
  /log/dated-checkpoint:
    get:
      tags: [evidence]
      operationId: datedCheckpoint
      security: []
      summary: Get the log's signed statement of when a checkpoint was its newest
      description: The statement is at most five seconds old. A server that is not ready gives none.
      responses:
        '200':
          description: A C2SP tlog-checkpoint, followed by a C2SP tlog-cosignature of the log's own key.
          content:
            text/plain:
              schema: {type: string}
        '503': {$ref: '#/components/responses/Unavailable'}
  /log/tile/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: A C2SP tlog-tiles path, such as `0/x001/234`, `1/000.p/7` or `entries/000`. Do not encode the slashes.
        schema: {type: string}
        example: entries/000.p/3
    get:
      tags: [evidence]
      operationId: tile
      security: []
      summary: Get a hash tile or an entry bundle
      responses:
        '200':
          description: The tile or bundle. It is immutable.
          headers:
            Cache-Control: {schema: {type: string}, description: 'public, immutable'}
            Content-Encoding: {schema: {type: string, enum: [zstd, gzip]}, description: Set for entry bundles if the client accepts one of these encodings}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '500': {$ref: '#/components/responses/Failed'}
  /log/agreement/{hash}:
    parameters:
      - {name: hash, in: path, required: true, description: The SHA-256 of the agreement's text, schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
    get:
      tags: [evidence]
      operationId: adoptedAgreement
      security: []
      summary: Get an adopted agreement as a signed note
      responses:
        '200':
          description: The text, followed by a blank line and the signatures.
          content: {text/plain: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/statement/{hash}:
    parameters:
      - {name: hash, in: path, required: true, description: The SHA-256 of the envelope, schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
    get:
      tags: [evidence]
      operationId: moduleStatement
      security: []
      summary: Get a sealed module's statement and its signatures
      responses:
        '200':
          description: An in-toto statement in a DSSE envelope. It is immutable.
          content: {application/json: {schema: {$ref: '#/components/schemas/Envelope'}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/order/{hash}:
    parameters:
      - {name: hash, in: path, required: true, description: The SHA-256 of the order's text, schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
    get:
      tags: [evidence]
      operationId: order
      security: []
      summary: Get an order and its signatures
      responses:
        '200':
          description: A signed note. It is immutable.
          content: {text/plain: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/lineage:
    get:
      tags: [evidence]
      operationId: lineage
      security: []
      summary: List the signed documents that lead from the first log key to the present one
      responses:
        '200':
          description: The path below `/log/` of each agreement version and each order that declares a gap, one per line, oldest first.
          content: {text/plain: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/log.vkey:
    get:
      tags: [evidence]
      operationId: verifierKey
      security: []
      summary: Get the log's verifier key
      description: This route is a convenience. A verifier should obtain the key from a source that it trusts.
      responses:
        '200':
          description: The key, on one line.
          content:
            text/plain:
              schema: {type: string}
              example: |
                log.example/ev+eba61471+AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4
  /healthz:
    get:
      tags: [server]
      operationId: alive
      security: []
      summary: Check that the process is running (liveness)
      responses: {'200': {description: The process is running., content: {text/plain: {schema: {type: string}}}}}
  /readyz:
    get:
      tags: [server]
      operationId: ready
      security: []
      summary: Check that the log is open, the last write succeeded and an agreement is in force (readiness)
      responses:
        '200': {description: The server is ready., content: {text/plain: {schema: {type: string}}}}
        '503': {$ref: '#/components/responses/Unavailable'}
  /metrics:
    get:
      tags: [server]
      operationId: metrics
      security: []
      summary: Get Prometheus metrics, which do not identify callers or subjects
      responses:
        '200': {description: The metrics in Prometheus text format., content: {text/plain: {schema: {type: string}}}}
  /openapi.yaml:
    get:
      tags: [server]
      operationId: openapi
      security: []
      summary: Get this OpenAPI document
      responses:
        '200': {description: This document., content: {application/yaml: {schema: {type: string}}}}
  /:
    get:
      tags: [server]
      operationId: console
      security: []
      summary: Open the web console
      description: Served only if the Accept header explicitly lists `text/html`. Other requests get 404.
      responses:
        '200': {description: The console page., content: {text/html: {schema: {type: string}}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log:
    get:
      tags: [evidence]
      operationId: logAddress
      security: []
      summary: Open the log's URL in a browser
      description: Served only if the Accept header explicitly lists `text/html`. Other requests get 404.
      responses:
        '200': {description: The same console page as at `/`., content: {text/html: {schema: {type: string}}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /log/:
    get:
      tags: [evidence]
      operationId: logFolder
      security: []
      summary: Open the log's URL, with a final slash, in a browser
      responses:
        '302': {description: 'To the console page, if the Accept header explicitly lists `text/html`.', content: {text/plain: {schema: {type: string}}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /console/{file}:
    parameters:
      - {name: file, in: path, required: true, description: The file name that the console page refers to, schema: {type: string}, example: icon.svg}
    get:
      tags: [server]
      operationId: consoleFile
      security: []
      summary: Get a script, style sheet or image of the console
      responses:
        '200': {description: The file. Its name changes when its content changes., content: {text/javascript: {schema: {type: string}}}}
        '404': {$ref: '#/components/responses/NotFound'}
components:
  securitySchemes:
    certificate: {type: mutualTLS, description: 'A client certificate with exactly one URI, which is a SPIFFE ID'}
  parameters:
    flow: {name: flow, in: path, required: true, description: The name of a flow in the agreement, schema: {type: string}, example: account}
    collection: {name: collection, in: path, required: true, description: The name of a collection in the agreement, schema: {type: string}, example: profile}
    subject:
      {name: subject, in: path, required: true, description: 'The subject''s id, percent-encoded.', schema: {type: string, minLength: 1, maxLength: 512}, example: person-1}
    key: {name: key, in: path, required: true, description: 'The key that identifies the record, percent-encoded.', schema: {type: string, minLength: 1, maxLength: 512}, example: '17'}
    field: {name: field, in: path, required: true, description: 'The name of a field of `type: file`', schema: {type: string}, example: video}
    token: {name: token, in: path, required: true, description: The secret of a link. Use the `url` or `path` as it was returned, schema: {type: string}}
    fileName: {name: name, in: query, description: The file's name, schema: {type: string}, example: clip.mp4}
    idleSeconds:
      name: seconds
      in: query
      description: How long the upload may go without new bytes. It also expires 24 hours after its creation
      schema: {type: integer, minimum: 1, maximum: 86400, default: 3600}
    linkSeconds: {name: seconds, in: query, description: A shorter lifetime than the flow's `links`, schema: {type: integer, minimum: 1, maximum: 86400}}
    Range: {name: Range, in: header, description: 'One range of bytes. Several ranges, or a malformed one, get the whole file', schema: {type: string}, example: bytes=0-1023}
    IfRange: {name: If-Range, in: header, description: 'An `ETag`. If the file has another one, all of it is sent', schema: {type: string}}
    IfFileMatches: {name: If-Match, in: header, description: The `ETag`s that the file may have, schema: {type: string}}
    IfNoFileMatches: {name: If-None-Match, in: header, description: The `ETag`s of files that the caller has already, schema: {type: string}}
    TusResumable: {name: Tus-Resumable, in: header, required: true, description: The version of tus, schema: {type: string, const: 1.0.0}}
    UploadLength: {name: Upload-Length, in: header, required: true, description: The file's size in bytes, schema: {type: integer, format: int64, minimum: 0, maximum: 5368709120}}
    UploadOffset: {name: Upload-Offset, in: header, required: true, description: The offset that the server last reported, schema: {type: integer, format: int64, minimum: 0}}
    UploadMetadata:
      name: Upload-Metadata
      in: header
      description: Pairs of a key and a value in base64, up to 6 KiB. The server reads `filename` (or `name`) and `filetype` (or `type`)
      schema: {type: string}
      example: filename Y2F0Lm1wNA==,filetype dmlkZW8vbXA0
    cursor: {name: cursor, in: query, description: The `next` value of the previous page. Keep the other parameters unchanged, schema: {type: string}}
    proposal: {name: id, in: path, required: true, description: The SHA-256 of the proposed document., schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
    module: {name: hash, in: path, required: true, description: 'The SHA-256 of the module''s file, or the hash of a workload''s release.', schema: {type: string, pattern: '^[0-9a-f]{64}$'}}
    workload: {name: workload, in: path, required: true, description: The name of a workload in the agreement, schema: {type: string}, example: site}
    instance: {name: instance, in: path, required: true, description: The receipt number of the instance's start, schema: {type: integer, minimum: 0}, example: 12}
    GatewayProof:
      name: Holdfast-Gateway-Proof
      in: header
      required: true
      description: |
        Distinguishes the gateway's own requests from those that it forwards for the workload. The value is a signature of the text
        `holdfast gateway proof 1` by the key of the gateway certificate (ECDSA with SHA-256, DER), in base64url without padding. Keep it
        secret. A gateway certificate needs it on every route under `/v1/workloads`.
      schema: {type: string}
    index: {name: index, in: path, required: true, description: The zero-based index of a log entry (its receipt number)., schema: {type: integer, minimum: 0}, example: 41}
    IfMatch: {name: If-Match, in: header, description: 'Proceed only if the record has this version, or one of a list of versions. With `*`, proceed only if a record exists.', schema: {type: string}, example: '"12"'}
    Recreate: {name: Holdfast-Recreate, in: header, description: 'Lets a sign-up use the id of an erased subject, which otherwise gets 409 `subject.erased`. The use is logged.', schema: {type: string, const: 'true'}}
    IfHeld: {name: If-Match, in: header, description: 'Accepts only `*`. Proceed only for subjects who have stored data, so that a late event creates nobody.', schema: {type: string, const: '*'}}
    IfNoneMatch: {name: If-None-Match, in: header, description: Accepts only `*`. Proceed only if no record exists., schema: {type: string, const: '*'}}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        For at least 24 hours, a retry with the same key returns the response to the first request. Erasing the subject destroys that
        response. For the same period, a retry is then refused with 409 `idempotency.erased` and deposits nothing. Use a new key to deposit
        again. A retried erasure returns its original receipt numbers and does not affect later data.

        A key is scoped to the caller. It is also scoped to the subject for a single deposit, and to the method and path for other requests.
      schema: {type: string, minLength: 1, maxLength: 255}
      example: 8e03978e-40d5-43dd-bc93-6894a57f9324
    Ticket:
      name: Holdfast-Ticket
      in: header
      description: |
        The ticket number, for a flow with `by: request`. Other flows ignore it. Such a flow returns 403 `ticket.…` if the header is
        missing, the ticket is not open, or the ticket has reached its limit on subjects. A read of a workload's output takes it too.
      schema: {type: integer, minimum: 0}
      example: 1041
    Sync:
      name: Holdfast-Sync
      in: header
      description: |
        For an import that mirrors a database. A row replaces (POST) or updates (PATCH) the record that has its key. In CSV, `""` is an
        empty value. The response lists every rejected line. With `skip-erased`, rows for anyone erased in the last 24 hours are also
        rejected. The request takes no Idempotency-Key (400 `request.sync`). With `mirror`, a row's subject is a pseudonym, a space and the id,
        and the row is stored only while that person has that pseudonym.
      schema: {type: string, enum: [skip-erased, all, mirror]}
    ErasedReferences:
      name: Holdfast-Erased-References
      in: header
      description: 'With Holdfast-Sync, a reference with `on-erasure: blank` to somebody who is not held counts as no value.'
      schema: {type: string, enum: [blank]}
    References:
      name: Holdfast-References
      in: header
      description: |
        For rows that reference people whom other rows create, in any order and across requests. `holdfast import` follows these steps:

        1. Send each chunk of rows with `defer`. It is deposited if all referenced people exist. Otherwise the response has `deferred`.
        2. Send the remaining chunks with `check`. Nothing is deposited, and each response has `deferred`.
        3. Find the rows that can be stored: those whose missing people are all created by such rows. Send those people with `declare`, as
           rows with only `subject`. They can then be referenced, although they have no record yet.
        4. Send the deferred chunks again without this header.

        Use a chunk's Idempotency-Key in each of its steps, so that nobody returns who is erased meanwhile.
      schema: {type: string, enum: [defer, check, declare]}
    SubjectIds:
      name: Holdfast-Subject-Ids
      in: header
      description: |
        Use `as-written` for ids that people typed or that come from a spreadsheet. Matching then ignores surrounding spaces, invisible
        characters and Unicode normalisation form (NFC or NFD), also in an import's references. A subject stored under the exact spelling takes precedence. A party's restriction, erasure or
        choice applies to all matching spellings, and the receipt number is that of the last one. Without this header, ids must match byte
        for byte.
      schema: {type: string, const: as-written}
  headers:
    Workloads:
      description: The agreement's workloads, separated by commas, if it has any. Erasure does not reach their volumes and output
      schema: {type: string}
    Mirror: {description: 'The party in `mirrored-by`, whose database must follow the erasure', schema: {type: string}}
    Receipt: {description: 'The receipt number, which is the index of the log entry that records the operation', schema: {type: integer}}
    Salt: {description: 16 bytes in hex. The log entry contains SHA-256(salt || body), schema: {type: string}}
    Pseudonym: {description: 'For a flow with `erase-within`, the pseudonym that identifies the subject in an erasure notice', schema: {type: string}}
    Referenced:
      description: For a flow with `erase-within`, the pseudonyms of the other people whom the records reference, separated by commas. It is omitted above 128.
      schema: {type: string}
    ReferencedCount: {description: 'The number of those people, if there are any', schema: {type: integer}}
    ETag: {description: 'The record''s version, if the flow returns exactly one record. Treat it as opaque. The tag also records whether the flow shows every field in the clear', schema: {type: string}}
    FileSalt: {description: 16 bytes in hex. The log entry contains SHA-256(salt || the file's SHA-256 in lower-case hex), schema: {type: string}}
    UploadOffset: {description: How many bytes are on disk, schema: {type: integer, format: int64}}
    UploadLength: {description: The file's declared size, schema: {type: integer, format: int64}}
    UploadExpires: {description: 'When the upload expires unless more bytes arrive, as an HTTP date', schema: {type: string}}
    UploadReceipt: {description: 'The deposit''s receipt number, once the file is complete. Only the depositor''s certificate gets it', schema: {type: integer}}
    Traceparent: {description: 'W3C Trace Context', schema: {type: string}}
    RetryAfter: {description: Seconds to wait before a retry, schema: {type: integer}}
  schemas:
    Acknowledgement:
      type: object
      required: [id, note, salt, at, receipt]
      properties:
        id: {type: string, description: The finding's id}
        note: {type: string}
        salt: {type: string, description: 'In hex. The log has the SHA-256 of these 16 bytes, the id, a line feed and the note'}
        at: {type: string, format: date-time}
        receipt: {type: integer}
    IdDoubt:
      description: |
        A warning that the id may not have matched the intended person. Returned to a party that sends `Holdfast-Subject-Ids: as-written`.
      type: object
      required: [detail]
      properties:
        detail: {type: string}
        held_as: {type: string, description: A similar id that has stored data. That subject was not erased}
    Problem:
      type: object
      required: [type, title, status, detail, code]
      properties:
        type: {type: string, description: 'urn:holdfast:problem:<code>'}
        title: {type: string}
        status: {type: integer}
        detail: {type: string, description: What went wrong and how to fix it}
        code: {type: string, description: A stable error code}
        where: {type: string, description: 'The field, line or resource that caused the error'}
    Consequence:
      type: object
      description: One effect of an agreement on the stored data
      required: [kind, name, count, held, destroys, text]
      properties:
        kind: {enum: [expired, orphaned, removed, snapshots, outdated, replaced, hidden, tokens, unfindable, shared, truncated]}
        name: {type: string, description: 'A collection, or a field such as `profile.email`'}
        count: {type: integer, description: 'The number of records, values or people affected'}
        held: {type: integer, description: The total number stored}
        destroys: {type: boolean, description: Whether this effect requires confirmation at adoption}
        text: {type: string}
    HeldField:
      type: object
      description: The effect on a field's stored values when its type or conversion changes
      required: [field, held, removed, replaced, unfit]
      properties:
        field: {type: string}
        held: {type: integer}
        removed: {type: integer, description: The number of stored values that are removed}
        replaced: {type: integer, description: The number of stored values that cannot be converted and are replaced with the `else` value}
        unfit: {type: integer, description: The number of stored values that cannot be converted and block adoption}
    Proposal:
      type: object
      required: [id, at, by, signed-by, to-sign, complete]
      properties:
        id: {type: string, description: The SHA-256 of the document}
        name: {type: string}
        version: {type: integer}
        at: {type: string, format: date-time}
        by: {type: string, description: The party that proposed it}
        signed-by: {type: array, items: {type: string}}
        to-sign: {type: array, items: {type: string}, description: The parties whose signatures can still bring it into force}
        adopted-by: {enum: [takeover, offline], description: 'The command that adopts a version with a new log key, which a running server cannot do'}
        may-decline: {type: array, items: {type: string}, description: The parties that can decline it or change their reason}
        declined:
          type: array
          description: The parties that have declined it, oldest first. They stay in `to-sign`
          items:
            type: object
            required: [party, at, reason]
            properties: {party: {type: string}, at: {type: string, format: date-time}, reason: {type: string}}
        blocked: {type: boolean, description: True if it cannot be adopted unless a party that has declined signs it}
        missing: {type: string, description: What prevents adoption. Absent when the proposal is complete}
        complete: {type: boolean}
        adopt-when-signed: {type: boolean, description: Present if the proposer asks the last signer to adopt it}
    OfferedRelease:
      type: object
      required: [workload, version, hash, by, agreement, state, signed_by, needs, to_be_shown_to, may_sign]
      properties:
        workload: {type: string}
        version: {type: integer}
        hash: {type: string}
        by: {type: string}
        agreement: {type: string, description: The id of the proposal that it waits for. Empty if there is none}
        state: {enum: [waiting, submitted, released]}
        signed_by: {type: array, items: {type: string}}
        needs: {type: string}
        to_be_shown_to: {type: array, items: {type: string}, description: The parties that must still see it}
        may_sign: {type: boolean, description: True if the caller's signature counts and is missing}
        envelope: {$ref: '#/components/schemas/Envelope'}
        manifests: {type: string}
        receipt: {type: integer, description: The entry of the release}
    Job:
      type: object
      required: [job, flow, product, state, started, module]
      properties:
        job: {type: integer, description: 'The job number. It is the index of the `job.started` entry or, after a restore, a number derived from the clock'}
        entry: {type: integer, description: 'The index of the `job.started` entry, if it differs from the job number'}
        flow: {type: string}
        product: {type: string}
        state: {type: string, enum: [waiting, preparing, gathering, running, keeping, finished, failed, cancelled]}
        started: {type: string, format: date-time}
        module: {type: string, description: The SHA-256 of the WebAssembly file}
        with: {type: integer, description: 'The job whose product the module receives, if the flow uses one'}
        subjects: {type: integer, description: 'The number of subjects scanned so far. For a finished job, the number whose records the module received'}
        subjects_in_all: {type: integer}
        records: {type: integer, description: The number of records passed to the module}
        bytes: {type: integer, description: The size of those records in the module input format}
        phase_ms: {type: integer, description: The time spent in the current state}
        run_max_ms: {type: integer, description: The module's time limit}
        size: {type: integer, description: The size of the product in bytes}
        reason: {type: string, description: 'Why the job failed, as an error code. A sealed.run.* code describes how the module ended'}
        ended: {type: string, format: date-time}
        receipt: {type: integer, description: The receipt number of the entry that ended the job}
    Receipt:
      type: object
      required: [receipt]
      properties:
        receipt: {type: integer}
        withdrawn: {type: boolean, const: false, description: Present only in the response to withdrawing a choice that was not in force}
    Choice: {type: string, enum: [objected, consented]}
    ConsoleLink:
      type: object
      required: [url, until]
      properties: {url: {type: string, format: uri}, until: {type: string, format: date-time}}
      example: {url: 'https://console.example/#/enter/q7mP...', until: '2026-11-23T22:52:00.000Z'}
    Envelope:
      type: object
      description: A DSSE envelope that contains an in-toto statement v1. See docs/develop/sealed-modules.md and docs/move-in/workloads.md
      required: [payloadType, payload, signatures]
      properties:
        payloadType: {const: application/vnd.in-toto+json}
        payload: {type: string, contentEncoding: base64}
        settings: {type: string, description: 'The salted JSON document with a workload''s containers, whose SHA-256 is in the statement. Only signers and reviewers get it'}
        signatures:
          type: array
          items: {type: object, required: [keyid, sig], properties: {keyid: {type: string}, sig: {type: string, contentEncoding: base64}}}
    Module:
      type: object
      required: [module, version, hash, state, statement, size_bytes, submitted, shown_to]
      properties:
        module: {type: string, description: 'The name that a flow''s `run` uses, or a workload''s name'}
        kind: {type: string, const: workload, description: 'Present for a workload''s release. It has no file, so its size is 0 and its report is empty'}
        version: {type: integer}
        hash: {type: string, description: 'The SHA-256 of the file, or of a workload''s name and its containers or manifests'}
        state:
          enum: [submitted, in force, superseded]
          description: |
            `superseded` means that this version or a higher one has since been released or withdrawn, so this submission cannot be released
        statement: {type: string, description: The SHA-256 of the envelope}
        size_bytes: {type: integer}
        submitted: {type: object, properties: {by: {type: string}, at: {type: string, format: date-time}}}
        shown_to: {type: array, items: {type: string}, description: The parties that have viewed the module's details}
        in_force:
          type: object
          description: |
            Present while flows run this file. If the same file was submitted again and that submission is not released, this version is the
            lower one, and the other fields describe the new submission.
          required: [version, statement, released]
          properties:
            version: {type: integer}
            statement: {type: string, description: 'The SHA-256 of the envelope that released the module, available at `/log/statement/{hash}`'}
            released: {type: string, format: date-time}
            envelope: {$ref: '#/components/schemas/Envelope'}
    ModuleShown:
      allOf:
        - {$ref: '#/components/schemas/Module'}
        - type: object
          required: [signed_by, needs, to_be_shown_to, envelope, said, report]
          properties:
            signed_by: {type: array, items: {type: string}}
            needs: {type: string, description: The signatures that a release requires}
            to_be_shown_to: {type: array, items: {type: string}}
            settings_in_force: {type: string, description: 'As `settings` in the envelope, for the workload''s last release'}
            envelope: {$ref: '#/components/schemas/Envelope'}
            said: {type: object, additionalProperties: true, description: The statement in the envelope}
            manifests: {type: string, description: 'For Kubernetes, a `Manifests` document as JSON text. A recipient gets it only if it must sign or see the release'}
            warnings: {type: array, items: {type: string}, description: 'What will not work as the manifests say, such as a changed immutable field. Present with `manifests`'}
            compared_with: {type: integer, description: The version of the previous release. Absent for the first}
            jobs:
              type: array
              description: The Jobs in the order of the rollout, provided that the previous release was rolled out. Present with `manifests`
              items:
                type: object
                required: [job, phase, runs]
                properties:
                  job: {type: string}
                  phase: {enum: [pre-install, pre-upgrade, rollout, post-install, post-upgrade, unknown]}
                  runs:
                    enum: ['yes', if-unfinished, if-installing, if-upgrading, 'no']
                    description: The conditions are that the Job has not succeeded yet, that the installation is new or unfinished, or that the cluster already has data
            changes:
              type: array
              description: What differs from the previous release. Present with `manifests`
              items:
                type: object
                required: [object, change]
                properties:
                  object: {type: string, description: '`KIND/NAME`, `image/NAME`, `port/NAME` or `trustee-keys/NAME`'}
                  change: {enum: [added, changed, removed]}
                  field: {type: string}
                  before: {description: Null if the field was absent}
                  after: {description: Null if the field was removed}
            report: {type: object, additionalProperties: true, description: 'The admission report. It lists imports, exports, sizes, memory, and the duration and outcome of each run on synthetic records'}
    Manifests:
      type: object
      description: A release for Kubernetes. Its statement has the SHA-256 of this document
      required: [salt, images, services, objects]
      properties:
        salt: {type: string, description: 'Random, so that the public hash confirms no guess. Use a new one for each version: submitting a replaced release again ends its remaining pods'}
        images: {type: object, additionalProperties: {type: string}, description: The digest for each image name}
        services: {type: object, additionalProperties: {type: string}, description: The Service of each published port that has another name}
        trustee_keys: {type: object, additionalProperties: {type: array, items: {type: string}}, description: 'For each Secret, keys that the trustee must provide. A Secret among `objects` has the signed keys'}
        objects: {type: array, items: {type: object, additionalProperties: true}}
    Message:
      type: object
      description: |
        A message of Holdfast's internal protocol, declared in `src/protocol`. The request has the protocol's number in `Holdfast-Protocol`.
        Any other number than the server's gets 503 `server.protocol`.
    OutputRequest:
      type: object
      additionalProperties: false
      properties:
        machine: {type: string, description: Defaults to any machine that is in contact}
        pod: {type: string, description: 'Without it, a cluster returns its events and pod status'}
        container: {type: string}
        lines: {type: integer, minimum: 0, description: 'Only the last lines. Without it or with 0, all'}
        previous: {type: boolean, description: A pod's output from before its last restart}
        canary:
          type: object
          description: Runs the canary and returns findings instead (trustee only). The canary sends the token to this listener
          required: [address, port, token]
          properties:
            address: {type: string}
            port: {type: integer, minimum: 1, maximum: 65535}
            token: {type: string}
    Output:
      type: object
      required: [output, failed]
      properties:
        machine: {type: string, readOnly: true}
        output: {type: string}
        failed: {type: boolean, description: True if the gateway could not read it. `output` then has the reason}
    Endpoint:
      type: object
      required: [name, port, limit, limit_bytes, open]
      properties:
        name: {type: string}
        port: {type: integer}
        limit: {type: string, description: As the agreement states it}
        limit_bytes: {type: integer, format: int64}
        open: {type: boolean, description: 'False while the workload''s party or the endpoint''s party is suspended, or the agreement has expired'}
        closed: {type: string, description: Why the endpoint is not open}
    Destination:
      allOf:
        - {$ref: '#/components/schemas/Endpoint'}
        - type: object
          required: [host, protocol, party, use]
          properties:
            host: {type: string}
            protocol: {enum: [tls, tcp, smtp]}
            party: {type: string, description: The party behind the host}
            use: {type: string}
    PublishedPort:
      allOf:
        - {$ref: '#/components/schemas/Endpoint'}
        - type: object
          required: [to, from, proxy_protocol]
          properties:
            to: {type: string, description: '`subjects`, `staff`, or a party'}
            from: {type: array, items: {type: string}, description: The address ranges that may connect. Empty if any address may}
            proxy_protocol: {type: boolean, description: True if the workload gets each client's address}
            https:
              type: object
              description: Only for an HTTPS port
              required: [hosts, origins, report_only]
              properties:
                hosts: {type: array, items: {type: string}}
                report_only: {type: boolean}
                isolated: {type: boolean}
                app_redirects: {type: array, items: {type: string}, description: 'Schemes such as `app.shop://`, and `loopback`'}
                external_links: {const: true, description: Only if pages may navigate to any site}
                staff: {const: true, description: Only for a staff port}
                staff_paths: {type: array, items: {type: string}, description: Only if the port closes any}
                origins:
                  type: array
                  items:
                    type: object
                    required: [origin, to, use, open]
                    properties:
                      origin: {type: string, description: As a browser writes it}
                      to: {type: string, description: The party behind the origin}
                      use: {type: string}
                      open: {type: boolean, description: As for a destination. The headers list only open origins}
                      closed: {type: string}
    Workload:
      type: object
      required: [workload, party, runs_on, destinations, ports, instances]
      properties:
        workload: {type: string}
        party: {type: string, description: The party that it runs as}
        runs_on: {enum: [runc, kubernetes]}
        dns: {enum: [agreed-only, answer-all]}
        next_version: {type: integer, description: A number that no submission has used}
        release_status: {type: boolean, description: True if its releases have a status word}
        proposals:
          type: array
          description: The newest eight releases that wait for signatures
          items: {type: object, required: [version, hash, statement], properties: {version: {type: integer}, hash: {type: string}, statement: {type: string}}}
        rehearsals: {enum: [required, waived, none]}
        held: {enum: [pending, failed], description: 'Present while the release in force waits for its rehearsal, or has failed it'}
        sees_comparisons: {type: boolean, description: True if the caller may read what releases change in their images}
        serving:
          type: object
          description: 'The release that a gateway may start, with the members of `release`. It is an earlier one while that is held'
        release:
          type: object
          description: Present while a release is in force
          required: [version, hash, statement, released]
          properties:
            version: {type: integer}
            hash: {type: string}
            statement: {type: string, description: 'The SHA-256 of the envelope, available at `/log/statement/{hash}`'}
            released: {type: string, format: date-time}
        destinations: {type: array, items: {$ref: '#/components/schemas/Destination'}}
        ports: {type: array, items: {$ref: '#/components/schemas/PublishedPort'}}
        instances:
          type: array
          description: The last instance on each machine
          items:
            type: object
            required: [instance, machine, version, started, state]
            properties:
              instance: {type: integer}
              machine: {type: string}
              version: {type: integer}
              started: {type: string, format: date-time}
              prepared:
                type: object
                description: What the machine has, by a release's hash. A recipient gets it only if it must sign or see releases
                additionalProperties:
                  type: object
                  properties:
                    images: {enum: [present, importing, missing, unknown]}
                    secrets: {enum: [present, missing, unknown]}
              state: {enum: [running, no contact, stopped], description: '`no contact` means that its gateway has received no policy for five seconds. `running` describes the gateway; the workload''s activity has the states of the containers'}
    ChangedValues:
      type: array
      items: {type: object, required: [name, before, after], properties: {name: {type: string}, before: {type: string}, after: {type: string}}}
    Comparison:
      type: object
      required: [missing, compared_with, images]
      properties:
        missing: {type: string, description: Why there is no comparison. It is empty if there is one}
        compared_with: {type: integer, description: The version that served}
        images:
          type: array
          description: One for each changed image. The members that begin with `claimed` are the operator's own statements
          items:
            type: object
            required: [containers, claimed_names, claimed_labels, claimed_packages, settings, files, folders, programs, left_out]
            properties:
              containers: {type: array, items: {type: string}}
              claimed_names: {type: array, items: {type: string}}
              claimed_labels: {$ref: '#/components/schemas/ChangedValues'}
              claimed_packages: {$ref: '#/components/schemas/ChangedValues'}
              settings: {$ref: '#/components/schemas/ChangedValues'}
              files: {type: integer, description: In the new image}
              folders:
                type: array
                items: {type: object, properties: {path: {type: string}, added: {type: integer}, changed: {type: integer}, removed: {type: integer}}}
              programs: {type: array, items: {type: string}, description: The files that have become executable}
              left_out: {type: array, items: {type: string}}
        reads:
          type: array
          description: Who has read which files. Only operators, auditors and the trustee get it
          items:
            type: object
            required: [party, ticket, last, files]
            properties:
              party: {type: string}
              ticket: {type: [integer, 'null']}
              last: {type: string, format: date-time}
              files: {type: array, items: {type: string}}
    EndpointUsage:
      type: object
      required: [name, connections, sent_bytes, received_bytes]
      properties:
        name: {type: string}
        connections: {type: integer, format: int64}
        sent_bytes: {type: integer, format: int64}
        received_bytes: {type: integer, format: int64}
        limit_bytes: {type: integer, format: int64, description: Only for a destination}
        reserved_bytes: {type: integer, format: int64, description: 'For a destination, the bytes reserved and not returned in this window. It is the upper bound of what was sent in the window'}
        left_bytes: {type: integer, format: int64, description: 'For a destination, the bytes that no instance has reserved in this window'}
        renews: {type: string, format: date-time, description: 'For a destination, the end of the window'}
    WorkloadActivity:
      type: object
      required: [workload, instances, destinations, ports, blocked, tickets]
      properties:
        workload: {type: string}
        failed_step: {type: string, description: The step at which the release in force has failed its rehearsal}
        tickets:
          type: array
          description: The waiting and open tickets for its output
          items:
            type: object
            required: [ticket, party, engineer, state]
            properties:
              ticket: {type: integer}
              party: {type: string}
              engineer: {type: string}
              staff: {type: boolean, description: The ticket is for administering the app}
              code: {type: boolean, description: The ticket is for reading its code}
              account: {type: string, description: The id of the account that gets the rights}
              state: {enum: [waiting, open]}
        ended_tickets:
          type: array
          description: The engineers of its refused and ended tickets
          items: {type: object, required: [ticket, engineer], properties: {ticket: {type: integer}, engineer: {type: string}}}
        instances:
          type: array
          description: The instances whose gateways are in contact and report containers
          items:
            type: object
            required: [instance, containers]
            properties:
              instance: {type: integer}
              failing_ports: {type: array, items: {type: string}, description: The HTTPS ports that answer mostly with errors}
              closed_ports:
                description: The ports that serve nobody on this machine, each with the gateway's reason. With `policy`, the port's `closed` has the server's.
                type: object
                additionalProperties: {type: string, enum: [policy, no-contact, restore, load, unhealthy, handover, withdrawn, no-container, https, address]}
              containers:
                type: array
                items:
                  type: object
                  required: [name, state, restarts]
                  properties:
                    name: {type: string}
                    state: {enum: [running, restarting, finished, waiting, starting, unhealthy, failed]}
                    restarts: {type: integer, format: int64}
        destinations: {type: array, items: {$ref: '#/components/schemas/EndpointUsage'}}
        ports: {type: array, items: {$ref: '#/components/schemas/EndpointUsage'}}
        blocked:
          type: array
          description: The 200 different attempts that occurred last. Earlier ones remain in the log
          items:
            type: object
            required: [attempt, count, first, last]
            properties:
              attempt: {type: string, example: dns telemetry.example}
              count: {type: integer, format: int64}
              first: {type: string, format: date-time}
              last: {type: string, format: date-time}
    Suspension:
      type: object
      required: [order, says, what, name, since, signed-by, receipt]
      properties:
        order: {type: string, description: 'The SHA-256 of the order, available at `/log/order/{hash}`'}
        says: {type: string}
        what: {enum: [party, flow, module, certificate, certificates]}
        name: {type: string}
        since: {type: string, format: date-time}
        until: {type: string, format: date-time}
        signed-by: {type: array, items: {type: string}}
        reason: {type: string}
        receipt: {type: integer}
    Emergency:
      type: object
      required: [order, flow, state, purpose, since, until, releases, signed-by, receipt]
      properties:
        order: {type: string, description: 'The SHA-256 of the order, available at `/log/order/{hash}`'}
        flow: {type: string}
        state: {enum: [open, unreviewed]}
        purpose: {type: string}
        since: {type: string, format: date-time}
        until: {type: string, format: date-time}
        releases: {type: integer, description: The number of releases through the flow while it was open}
        signed-by: {type: array, items: {type: string}}
        receipt: {type: integer}
    Ticket:
      type: object
      required: [ticket, flow, party, state, purpose, subjects, for, asked, until]
      properties:
        ticket: {type: integer, description: 'The ticket number. It is the index of the entry that records the request or, after a restore, a number above 2^40'}
        flow: {type: string}
        workload: {type: string, description: 'Present for a workload''s output or staff. `flow` then has the same name, and `subjects` is 0'}
        staff: {enum: [rights, port], description: 'The ticket gives an account administrator''s rights, or only opens the staff ports'}
        code: {type: boolean, description: The ticket is for reading the workload's code}
        rights: {enum: [pending, granted, ending, ended], description: What the mirror has reported of an approved ticket's rights}
        party: {type: string, description: The party that requested the ticket}
        state: {enum: [waiting, open, refused, ended]}
        purpose: {type: string}
        subjects: {type: integer, description: 'The maximum number of subjects, as requested or, after approval, as approved'}
        for: {type: string, description: 'The duration, as requested or, after approval, as approved. For example `2h` or `90m`'}
        asked: {type: string, format: date-time}
        until: {type: string, format: date-time, description: 'When the ticket expires or ended. For a waiting ticket, the deadline for approval'}
        approver: {type: string, description: The approver that the ticket is waiting for}
        signed-by: {type: array, items: {type: string}, description: The parties that approved or refused it}
        reason: {type: string}
        counted: {type: integer, description: The number of subjects whose data was released under the ticket}
        releases: {type: integer}
        ended-by: {type: string, description: The party that ended the ticket early}
        ended-early: {const: true, description: 'It ended before its time: by `ended-by`, or else by a suspension, a restore, or a change or the end of the agreement'}
    Deposit:
      type: object
      required: [outcome]
      properties:
        outcome: {enum: [created, replaced, unchanged, removed]}
        version: {type: integer, format: int64, description: 'Below 2^53. A single record''s version increases in steps of any size, and a keyed record''s depends on its content. Absent after POST and DELETE'}
        receipt: {type: integer, description: The receipt number. A deposit that changes nothing is also logged}
    Write:
      type: object
      required: [op, collection]
      additionalProperties: false
      properties:
        op: {enum: [create, put, merge, remove, increment], description: '`create` and `remove` need a collection with a key'}
        collection: {type: string}
        key: {type: string, minLength: 1, maxLength: 512, description: Omit it for a collection without a key}
        fields: {type: object, additionalProperties: true, description: 'The record, its changes, or the amounts to add. Required, except that `remove` takes none'}
        if_match: {type: string, description: A value of the If-Match header}
        if_none_match: {type: string, const: '*'}
    IndexName: {type: string, description: 'A collection and its index, joined by a dot'}
    Where:
      type: object
      description: |
        A value for each term of the index's `by`. One of them can be an array, which matches any of its values: at most 1,000 in a query,
        and 200 in a count.
      additionalProperties: {type: [string, number, boolean, array], items: {type: [string, number, boolean]}}
    SortRange:
      type: object
      description: 'Bounds on the `sort` field of an index with `ranges: true`: `gte` or `gt`, and `lte` or `lt`. Values are written as in a deposit.'
      additionalProperties: false
      properties:
        gte: {type: [string, number]}
        gt: {type: [string, number]}
        lte: {type: [string, number]}
        lt: {type: [string, number]}
    Search:
      type: string
      description: 'Required by an index with `words` or `prefixes`: the text as it was typed, with 1 to 16 words in at most 1,000 bytes. All words must match.'
    QueryResult:
      type: object
      description: Only a depositor of the collection gets `subject`, `key`, `deposited`, `erased_subject` and `etag`.
      required: [receipt, salt, data]
      properties:
        subject: {type: string, description: 'The id of the record''s subject, or of the legal hold if that person was erased'}
        key: {type: string}
        deposited: {type: string, format: date-time}
        erased_subject: {type: string, description: 'The former id of the erased person, for a record under a legal hold'}
        held_until: {type: string, format: date-time, description: 'When the legal hold ends, if the record''s subject or a person whom it references was erased'}
        links: {$ref: '#/components/schemas/Links'}
        etag: {type: string, description: For If-Match}
        pseudonym: {type: string, description: The same value as the Holdfast-Pseudonym header}
        referenced: {type: array, items: {type: string}, description: 'As the Holdfast-Referenced header, for any number of people'}
        receipt: {type: integer}
        salt: {type: string}
        data: {type: object, additionalProperties: true, description: 'The fields, in the forms that the flow specifies. It is the last member'}
    ErasureOutcome: {type: string, enum: [checked, residue-found, partly-checked, not-checked, incomplete, kept]}
    ErasureToken:
      type: string
      description: For the person. With it, `GET /v1/erasures/{token}` shows whether the app and each recipient have finished. Absent if `done` is 0
    Kept:
      type: array
      description: The records that outlast the erasure under a legal hold, by collection. Absent if there are none
      items:
        type: object
        required: [collection, records, until, basis, reason, hold]
        properties:
          collection: {type: string}
          records: {type: integer}
          until: {type: string, format: date-time}
          basis: {$ref: '#/components/schemas/HoldBasis'}
          reason: {type: string}
          hold: {type: string, description: 'Works in place of a subject''s id to read, correct or remove the held records'}
    HoldBasis: {enum: [freedom of expression, legal obligation, public health, archiving or research, legal claims], description: An exception of GDPR Art. 17(3)}
    ExportedCollection:
      type: object
      required: [categories, records]
      properties:
        categories: {type: object, additionalProperties: {type: string}, description: The data category of each field}
        kept-for-seconds: {type: integer}
        on-erasure: {type: object, additionalProperties: {enum: [remove, blank, keep]}, description: 'For each reference field, what the erasure of the person in it does'}
        withheld:
          type: array
          description: What this export leaves out, and why
          items:
            type: object
            required: [fields, reason]
            properties: {fields: {type: array, items: {type: string}}, reason: {type: string}}
        omitted:
          type: array
          description: How many records a brief export leaves out, by their `as`. Absent if there are none
          items: {type: object, required: [count], properties: {as: {type: array, items: {type: string}}, count: {type: integer}}}
        stored-fields: {type: array, items: {type: string}, description: 'With `omitted`, the fields that any of the records has'}
        parent: {type: string, description: The collection whose records these belong to and are removed with}
        legal-hold:
          type: object
          description: The terms under which the records would outlast an erasure
          required: [basis, for-seconds, reason]
          properties: {basis: {$ref: '#/components/schemas/HoldBasis'}, for-seconds: {type: integer}, reason: {type: string}}
        records:
          type: array
          items:
            type: object
            required: [fields]
            properties:
              as: {type: array, items: {type: string}, description: 'In `referenced-in`, the fields that name the person'}
              subject: {type: string, description: 'In `referenced-in`, the id of the record''s subject, unless it is withheld'}
              key: {type: string}
              deposited: {type: string, format: date-time, description: Absent if `subject` is withheld}
              fields: {type: object, additionalProperties: true, description: 'A file is a `FileDescription` with `path`'}
              missing-files:
                type: array
                description: Files that the app has, and that the vault lacks or has only in an earlier version
                items:
                  type: object
                  required: [field, name, reason, detail]
                  properties: {field: {type: string}, name: {type: string}, reason: {enum: [queued, failed, too-large]}, detail: {type: string}}
    Bytes: {type: string, format: binary}
    FileDescription:
      type: object
      description: 'The value of a field of `type: file`. A write of the record may repeat it as it was read, to keep the file.'
      required: [id, name, type, size, sha256]
      properties:
        id: {type: string}
        name: {type: string}
        type: {type: string, description: The media type that the upload declared}
        size: {type: integer, format: int64}
        sha256: {type: string, pattern: '^[0-9a-f]{64}$'}
        path: {type: string, description: 'Only in an export: the file''s path in `export.zip`'}
    Link:
      type: object
      required: [url, path, expires]
      properties:
        url: &link-url {type: string, description: 'At the console''s address if the server has one, because browsers trust that certificate'}
        path: &link-path {type: string, description: It works at the main address too}
        expires: {type: string, format: date-time}
    Links:
      type: object
      description: The requested links, by the `id` of each file in `data`. Absent if there are none. Whoever holds a link can read its file.
      additionalProperties: {$ref: '#/components/schemas/Link'}
    FileLink:
      type: object
      required: [url, path, expires, receipt, salt, file]
      properties:
        url: *link-url
        path: *link-path
        expires: {type: string, format: date-time}
        receipt: {type: integer}
        salt: {type: string}
        file: {$ref: '#/components/schemas/FileDescription'}
    Uploaded:
      type: object
      required: [outcome, size, sha256]
      properties:
        outcome: {enum: [created, replaced, unchanged]}
        version: {type: integer, format: int64}
        receipt: {type: integer}
        size: {type: integer, format: int64}
        sha256: {type: string, pattern: '^[0-9a-f]{64}$'}
    KeyedRecord:
      type: object
      required: [fields]
      properties:
        key: {type: string}
        deposited: {type: string, format: date-time}
        fields: {type: object, additionalProperties: true, description: 'The fields, in the forms that the flow specifies'}
    RecordPage:
      type: object
      required: [records]
      properties:
        records: {type: array, items: {$ref: '#/components/schemas/KeyedRecord'}}
        next: {type: string, description: The cursor of the next page}
    SubjectPage:
      type: object
      required: [subjects, unnamed]
      properties:
        subjects: {type: array, items: {type: string}}
        unnamed: {type: integer, description: 'The number of further subjects in this page that were deposited before the server stored ids. A subject''s next deposit stores the id, even if it changes nothing else'}
        records:
          type: array
          items:
            type: object
            required: [subject, key]
            properties:
              subject: {type: string}
              key: {type: string, description: Empty in a collection without a key}
              digests: {type: object, additionalProperties: {type: string}, description: 'By field, the start of the stored value''s SHA-256'}
        next: {type: string, description: The cursor of the next page}
    ChangesTold:
      type: object
      required: [missed, next]
      properties:
        missed: {type: boolean, description: True if some changes may have been missed. List the subjects again}
        next: {type: string, description: The cursor for the next request}
        receipt: {type: integer}
        salt: {type: string, description: In hex. The log entry contains SHA-256(salt || text of data)}
        data:
          type: array
          items:
            type: object
            required: [subject, kind]
            properties:
              subject: {type: string}
              kind: {type: string, enum: [changed, restricted, unrestricted, erased]}
    BatchLine:
      type: object
      properties:
        subject: {type: string}
        line: {type: integer, description: The line number. Replaces `subject` if the line could not be parsed}
        links: {$ref: '#/components/schemas/Links'}
        receipt: {type: integer}
        salt: {type: string, description: 'The log entry contains SHA-256(salt || data), over the exact bytes of `data` in the line, including any spaces after the last value'}
        pseudonym: {type: string, description: The same value as the Holdfast-Pseudonym header}
        referenced: {type: array, items: {type: string}, description: 'As the Holdfast-Referenced header, for any number of people'}
        data: {type: object, additionalProperties: true}
        error:
          type: object
          required: [status, code, detail]
          properties: {status: {type: integer}, code: {type: string}, detail: {type: string}, retry_after: {type: integer, description: 'Seconds to wait, if a retry can succeed'}}
    ImportSummary:
      type: object
      required: [rows, accepted, unchanged, rejected, errors]
      properties:
        rows: {type: integer}
        accepted: {type: integer}
        unchanged: {type: integer}
        rejected: {type: integer}
        first_receipt: {type: integer}
        last_receipt: {type: integer}
        created: {type: integer, description: The number of accepted rows that created a record}
        changed: {type: integer, description: The number of accepted rows that changed a record}
        replaced: {type: integer, description: The number of accepted rows that a later row for the same subject replaced within the same batch}
        emptied: {type: integer, description: The number of stored values that were removed because a row had no value for them}
        without_values: {type: integer, description: The number of rows that had no values and whose subject had no stored data. These rows created nothing}
        deferred:
          type: array
          description: |
            With `Holdfast-References`, present if the rows must be sent again. The counts then mean nothing. It lists, in order, the valid rows
            that matter to other rows. A large request can have been deposited in part.
          items:
            type: object
            required: [subject]
            properties:
              subject: {type: string}
              creates: {type: boolean, description: Present if the row would create its subject}
              missing: {type: array, items: {type: string}, description: The referenced people who do not exist}
              unique: {type: array, items: {type: string}, description: 'Hashes of the row''s unique values. Of two subjects with the same, the first gets it'}
        absent_lines:
          type: array
          items: {type: integer}
          description: With `Holdfast-Sync`, the rejected lines whose subject was erased or is not held. They are not in `errors`
        rejected_lines:
          type: array
          items: {type: integer}
          description: With `Holdfast-Sync`, the other rejected lines. The two lists have at most 262,144 lines together
        errors:
          type: array
          maxItems: 100
          items:
            type: object
            required: [line, field, code, detail]
            properties: {line: {type: integer}, field: {type: string}, code: {type: string}, detail: {type: string}}
  responses:
    Deposited:
      description: The write succeeded. The status is 201 for a new record, and 200 if the record already existed.
      headers:
        ETag: {$ref: '#/components/headers/ETag'}
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
        traceparent: {$ref: '#/components/headers/Traceparent'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Deposit'}
          example: {outcome: created, version: 1, receipt: 12}
    Invalid:
      description: The request is invalid, and an unchanged retry will fail. Codes include request.*, record.*, batch.line and agreement.*.
      content: &problem {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Unauthenticated:
      description: |
        The client certificate is missing (caller.certificate.missing), has expired (caller.certificate.expired) or does not identify a
        caller (caller.unknown).
      headers:
        WWW-Authenticate: {description: Always `ClientCertificate`. The server authenticates the caller by the certificate of the TLS connection, schema: {type: string}}
      content: *problem
    Refused:
      description: |
        The agreement does not allow this caller to make the request. A record cannot be added to a legal hold (vault.hold.closed), and one
        release can name at most 5,000 other people (release.references.many).
      content: *problem
    NotFound:
      description: The resource does not exist. The code is vault.subject.unknown for a subject with no stored data.
      content: *problem
    Timeout:
      description: The request did not arrive in time (request.timeout).
      content: *problem
    Conflict:
      description: |
        The request conflicts with the current state. For example, different content already exists, the idempotency key was used for
        another request (idempotency.reused), the data sent with the key was erased (idempotency.erased), data loss was not confirmed
        (agreement.unconfirmed), or the job has ended (job.ended). A write also conflicts if another record has a value that must be unique
        (vault.find.taken), if it references a person who has no record (vault.reference.unknown), or if its parent record does not exist
        (vault.parent.unknown).
      content: *problem
    PreconditionFailed:
      description: |
        The record's version does not satisfy If-Match or If-None-Match (vault.record.version), the precondition expects a subject that has
        no stored data, or a PUT would lose fields that the flow behind the ETag did not show (record.unseen).
      content: *problem
    Large:
      description: The body exceeds the server's size limit (request.body.large).
      content: *problem
    Media:
      description: The media type is not supported, or the body is compressed (request.media).
      content: *problem
    Uploaded:
      description: The file is in its record. The status is 201 for a new record, and 200 if the record already existed.
      headers:
        ETag: {$ref: '#/components/headers/ETag'}
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Uploaded'}}}
    UploadCreated:
      description: The upload's link. It allows one file of the declared size, into this field.
      headers:
        Location: {description: The upload's path, schema: {type: string}}
        Upload-Offset: {$ref: '#/components/headers/UploadOffset'}
        Upload-Length: {$ref: '#/components/headers/UploadLength'}
        Upload-Expires: {$ref: '#/components/headers/UploadExpires'}
        Holdfast-Receipt: {$ref: '#/components/headers/UploadReceipt'}
      content: {application/json: {schema: {$ref: '#/components/schemas/Link'}}}
    File:
      description: |
        The whole file (200), or the requested range (206). Types that a browser could run as a page are attachments, and HTML is sent as
        `application/octet-stream`. A download by a link has no receipt, salt or pseudonym.
      headers:
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
        Holdfast-Salt: {$ref: '#/components/headers/FileSalt'}
        Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
        Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
        Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
        ETag: {description: 'Identifies the file, for preconditions. It is not the record''s version', schema: {type: string}}
        Repr-Digest: {description: 'The SHA-256 of the whole file, also with a range (RFC 9530)', schema: {type: string}}
        Cache-Control: {description: '`no-store`, or `private` with a `max-age` for a link of a flow with `link-cache`', schema: {type: string}}
        Content-Range: {description: Only with status 206, schema: {type: string}}
        Content-Disposition: {description: '`inline` or `attachment`, with the file''s name', schema: {type: string}}
      content: {'*/*': {schema: {$ref: '#/components/schemas/Bytes'}}}
    FileLink:
      description: The link, and the description of its file. Whoever holds the link can read the file.
      headers:
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
        Holdfast-Salt: {$ref: '#/components/headers/FileSalt'}
        Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
        Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
        Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
      content: {application/json: {schema: {$ref: '#/components/schemas/FileLink'}}}
    Archive:
      description: |
        A ZIP archive with `export.json`, as `exportSubject` returns it, and each file at its `path`. It is streamed without a length. If a
        file is removed meanwhile, the response breaks off. Files that the server lacks or cannot read are named in a last entry, `missing-files.txt`.
      headers:
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
        Holdfast-Salt: {description: 16 bytes in hex. The log entry contains SHA-256(salt || export.json), schema: {type: string}}
        Content-Disposition: {description: An attachment named `my-data.zip`, schema: {type: string}}
        Holdfast-Content-Size: {description: The sum of the sizes of the archive's files. The archive is slightly larger, schema: {type: integer, format: int64}}
      content: {application/zip: {schema: {$ref: '#/components/schemas/Bytes'}}}
    LinkEnded:
      description: The link has ended or never existed (file.link.ended). The response does not say why.
      content: *problem
    LinkOrMemberMissing:
      description: The link has ended or never existed (file.link.ended), or the set has no file of this name (file.set.member).
      content: *problem
    UploadConflict:
      description: |
        The upload is at another offset (file.upload.offset), a later request has taken it over (file.upload.superseded), its record was
        removed (file.record.removed) or no longer satisfies the precondition (vault.record.version), or it has finished and cannot be
        abandoned (file.upload.finished).
      content: *problem
    UploadRefused:
      description: The record does not satisfy the precondition (vault.record.version), or `Tus-Resumable` is not `1.0.0` (file.upload.version).
      content: *problem
    NotModified:
      description: '`If-None-Match` is `*`, or lists the `ETag`.'
      headers: &unsent-file
        Holdfast-Receipt: {$ref: '#/components/headers/Receipt'}
        Holdfast-Salt: {$ref: '#/components/headers/FileSalt'}
        Holdfast-Pseudonym: {$ref: '#/components/headers/Pseudonym'}
        Holdfast-Referenced: {$ref: '#/components/headers/Referenced'}
        Holdfast-Referenced-Count: {$ref: '#/components/headers/ReferencedCount'}
        ETag: {description: The file's tag. Only with status 304, schema: {type: string}}
    FileChanged:
      description: '`If-Match` does not list the `ETag` (file.changed).'
      headers: *unsent-file
      content: *problem
    TusVersion:
      description: '`Tus-Resumable` is not `1.0.0` (file.upload.version).'
      content: *problem
    FileLarge:
      description: The file exceeds 5 GiB or its declared size (file.large).
      content: *problem
    Unsatisfiable:
      description: The range has none of the file's bytes (file.range).
      headers: {Content-Range: {description: '`bytes */` and the file''s size', schema: {type: string}}}
      content: *problem
    DiskFull:
      description: There is no room for the file (storage.files.full).
      content: *problem
    Exhausted:
      description: |
        A limit in the agreement is reached (limit.exceeded), a privacy budget is spent (aggregate.spent), a rule pack's bulk threshold
        is reached (rule.threshold), or a destination's byte limit is used up (workload.limit). For a limit, `Retry-After` reports when to retry.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
      content: *problem
    SubjectRate:
      description: |
        The caller sent too many requests about one subject (subject.rate). Nothing was done. `Retry-After` reports when to retry.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
      content: *problem
    Failed:
      description: An internal error occurred, or storage is damaged. The server log has the details.
      content: *problem
    NoConsole:
      description: Console sign-in is disabled, because the server's configuration has no `console` setting (session.off).
      content: *problem
    Unsupported:
      description: The agreement allows the request, but this server does not run sealed modules (flow.kind.unavailable).
      content: *problem
    Unavailable:
      description: |
        The service or one of its dependencies is unavailable. Retry after `Retry-After`. If that header is absent, a retry will fail until
        the trustee fixes the problem that `detail` describes.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
      content: *problem
