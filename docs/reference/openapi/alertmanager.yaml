# SPDX-License-Identifier: Apache-2.0
openapi: 3.1.0
info:
  title: Tocsin Alertmanager
  version: '2'
  description: >-
    Alertmanager's API v2 with Tocsin's additions. Paths are relative to --web.route-prefix. With --web.access-file, any operation
    below /api/v2/ may respond with 403 and a JSON string that names the missing role.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers: [{url: 'http://localhost:9093'}]
security: [{}, {basic: []}]
paths:
  /api/v2/alerts:
    get:
      operationId: getAlerts
      summary: List the alerts that have not resolved
      parameters:
        - {$ref: '#/components/parameters/filter'}
        - {$ref: '#/components/parameters/receiver'}
        - {$ref: '#/components/parameters/receiver_matchers'}
        - {$ref: '#/components/parameters/active'}
        - {$ref: '#/components/parameters/silenced'}
        - {$ref: '#/components/parameters/inhibited'}
      responses:
        '200':
          description: The alerts, sorted by fingerprint. The header Tocsin-Accepts has the value "pending", which announces /api/v2/alerts/pending.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Alert'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '503': {description: The memory budget is too small for the list; use a filter., content: {application/json: {schema: {type: string}}}}
    post:
      operationId: postAlerts
      summary: Create, refresh or resolve alerts
      description: Send each alert to every peer, and resend it before its endsAt. An endsAt in the past resolves it.
      requestBody: {required: true, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PostableAlert'}}}}}
      responses:
        '200': {description: The alerts were accepted.}
        '400': {description: The body or some alerts are invalid; valid alerts were accepted.}
        '422': {description: The body does not match the schema., content: {application/json: {schema: {$ref: '#/components/schemas/SchemaError'}}}}
        '429':
          description: Memory is short and some new alerts were rejected. The header Tocsin-Rejected-Alerts has their number.
          content: {application/json: {schema: {type: string}}}
        '500': {description: The alert store is full., content: {application/json: {schema: {type: string}}}}
        '503': {description: The memory budget is too small for the request., content: {application/json: {schema: {type: string}}}}
  /api/v2/alerts/pending:
    post:
      summary: Keep a vmalert's pending alerts for five minutes, and return earlier records of them (Tocsin only); unstable
      x-unstable: true
      responses:
        '200': {description: 'The earlier records of the posted alerts, and the number of records for which there was no memory.'}
        '400': {description: The body is invalid and nothing was kept., content: {application/json: {schema: {type: string}}}}
        '413': {description: The body exceeds 64 KiB., content: {application/json: {schema: {type: string}}}}
  /api/v2/alerts/missed:
    post:
      summary: Report alerts that began and ended without reaching any Alertmanager (Tocsin only); unstable
      x-unstable: true
      responses:
        '200': {description: The episodes were taken. Those that a person has missed raise AlertsMissed.}
        '400': {description: The body is invalid and nothing was kept., content: {application/json: {schema: {type: string}}}}
        '413': {description: The body exceeds 64 KiB., content: {application/json: {schema: {type: string}}}}
        '503': {description: The server is shutting down., content: {application/json: {schema: {type: string}}}}
  /api/v2/alerts/groups:
    get:
      operationId: getAlertGroups
      summary: List the alerts by group
      parameters:
        - {$ref: '#/components/parameters/filter'}
        - {$ref: '#/components/parameters/receiver'}
        - {$ref: '#/components/parameters/receiver_matchers'}
        - {$ref: '#/components/parameters/active'}
        - {$ref: '#/components/parameters/silenced'}
        - {$ref: '#/components/parameters/inhibited'}
        - {$ref: '#/components/parameters/muted'}
      responses:
        '200':
          description: The groups that have a matching alert.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AlertGroup'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '503': {description: The memory budget is too small for the list; use a filter., content: {application/json: {schema: {type: string}}}}
  /api/v2/silences:
    get:
      operationId: getSilences
      summary: List silences
      parameters:
        - {$ref: '#/components/parameters/silenceFilter'}
        - {$ref: '#/components/parameters/silenceActive'}
        - {$ref: '#/components/parameters/pending'}
        - {$ref: '#/components/parameters/expired'}
      responses:
        '200': {description: The silences., content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Silence'}}}}}
        '400': {description: A matcher is invalid., content: {application/json: {schema: {type: string}}}}
        '500':
          description: A silence has several matcher sets, which this API cannot represent.
          content: {application/json: {schema: {type: string}}}
    post:
      operationId: postSilences
      summary: Create or update a silence
      description: An update that cannot be made in place, such as one of the matchers, expires the silence and returns a new ID.
      parameters: [{$ref: '#/components/parameters/ifUpdatedAt'}, {$ref: '#/components/parameters/idempotencyKey'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/PostableSilence'}}}}
      responses:
        '200': {description: 'The silence is on disk, or lifts an earlier one and is written when the disk is back.', content: {application/json: {schema: {$ref: '#/components/schemas/SilenceCreated'}}}}
        '400': {description: 'The silence is invalid, exceeds a limit, or is defined in the overlay.'}
        '404': {description: No silence has this ID., content: {application/json: {schema: {type: string}}}}
        '409':
          description: Nothing was saved, because of ifUpdatedAt or idempotencyKey. The body has the silence as it is now.
          content: {application/json: {schema: {type: object, properties: {message: {type: string}, silence: {$ref: '#/components/schemas/Silence'}}}}}
        '422': {description: The body does not match the schema., content: {application/json: {schema: {$ref: '#/components/schemas/SchemaError'}}}}
        '500': {description: The silence could not be stored., content: {application/json: {schema: {type: string}}}}
        '503': {description: 'Memory is short, or an earlier request for this silence is still being written.', content: {application/json: {schema: {type: string}}}}
  '/api/v2/silence/{silenceID}':
    get:
      operationId: getSilence
      summary: Read a silence
      parameters: [{$ref: '#/components/parameters/silenceID'}]
      responses:
        '200': {description: The silence., content: {application/json: {schema: {$ref: '#/components/schemas/Silence'}}}}
        '404': {description: No silence has this ID.}
        '422': {description: The ID is not a UUID., content: {application/json: {schema: {$ref: '#/components/schemas/SchemaError'}}}}
    delete:
      operationId: deleteSilence
      summary: Expire a silence
      parameters: [{$ref: '#/components/parameters/silenceID'}, {$ref: '#/components/parameters/ifUpdatedAt'}]
      responses:
        '200': {description: The silence has expired.}
        '400': {description: The silence is defined in the overlay (Tocsin only)., content: {application/json: {schema: {type: string}}}}
        '404': {description: No silence has this ID.}
        '409':
          description: Nothing was expired, because of ifUpdatedAt. The body has the silence as it is now.
          content: {application/json: {schema: {type: object, properties: {message: {type: string}, silence: {$ref: '#/components/schemas/Silence'}}}}}
        '422': {description: The ID is not a UUID., content: {application/json: {schema: {$ref: '#/components/schemas/SchemaError'}}}}
  /api/v2/acknowledgements:
    get:
      operationId: getAcknowledgements
      summary: List the acknowledged alerts (Tocsin only)
      parameters: [{$ref: '#/components/parameters/filter'}]
      responses:
        '200':
          description: One item per acknowledged alert.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AcknowledgedAlert'}}}}
        '400': {description: A matcher is invalid., content: {application/json: {schema: {type: string}}}}
        '503': {description: This peer cannot read its acknowledgements., content: {application/json: {schema: {type: string}}}}
    post:
      operationId: postAcknowledgements
      summary: Acknowledge alerts (Tocsin only)
      description: Stops repeat notifications and escalations until a flush sees the alert resolved, or the acknowledgement expires.
      parameters: [{$ref: '#/components/parameters/replace'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/PostableAcknowledgement'}}}}
      responses:
        '200':
          description: The acknowledgement is on disk, or shortens an earlier one and is written when the disk is back.
          content: {application/json: {schema: {$ref: '#/components/schemas/AcknowledgementCreated'}}}
        '400': {description: The request is invalid., content: {application/json: {schema: {type: string}}}}
        '409': {description: 'All alerts were skipped, or none of them fires or can still escalate on this peer.', content: {application/json: {schema: {type: string}}}}
        '413': {description: The body is too large., content: {application/json: {schema: {type: string}}}}
        '500': {description: The acknowledgement could not be stored., content: {application/json: {schema: {type: string}}}}
        '503': {description: 'Memory is short, or this peer cannot read its acknowledgements.', content: {application/json: {schema: {type: string}}}}
  '/api/v2/acknowledgement/{id}':
    delete:
      operationId: deleteAcknowledgement
      summary: Undo an acknowledgement (Tocsin only)
      parameters:
        - {$ref: '#/components/parameters/id'}
        - {$ref: '#/components/parameters/fingerprint'}
        - {$ref: '#/components/parameters/createdBy'}
      responses:
        '200': {description: The acknowledgement is undone.}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '404': {description: No current acknowledgement matches., content: {application/json: {schema: {type: string}}}}
  /api/v2/why:
    get:
      operationId: getWhy
      summary: Say who was notified of the matching alerts, and why the others were not (Tocsin only)
      description: >
        Each alert gets one answer for every integration that it is routed to. A muted route is left out while another route
        notifies the same receiver. If more than 20 of this peer's alerts match, the response has the 20 with the worst first
        answers. An alert whose reason is already listed gives its place to one with another reason. The request waits up to 2 s
        for the peers' failures, and names the peers that have not responded. Up to 16 such requests run at once.
      parameters: [{$ref: '#/components/parameters/filter'}, {$ref: '#/components/parameters/fingerprint'}, {$ref: '#/components/parameters/receiver'}, {$ref: '#/components/parameters/places'}]
      responses:
        '200': {description: The answers., content: {application/json: {schema: {$ref: '#/components/schemas/Why'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '422': {description: The response would exceed 32 MiB., content: {application/json: {schema: {type: string}}}}
        '503': {description: Too many such requests are under way., content: {application/json: {schema: {type: string}}}}
  /api/v2/decisions:
    get:
      operationId: getDecisions
      summary: List this peer's recent decisions about notifications (Tocsin only)
      description: A matcher on a label that a group does not have excludes nothing, so the result covers every group that such an alert could be in.
      parameters: [{$ref: '#/components/parameters/filter'}, {$ref: '#/components/parameters/receiver'}]
      responses:
        '200':
          description: One item per group and integration.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/GroupDecisions'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
  /api/v2/history:
    get:
      operationId: getHistory
      summary: List past events of the cluster (Tocsin only)
      parameters:
        - {$ref: '#/components/parameters/from'}
        - {$ref: '#/components/parameters/to'}
        - {$ref: '#/components/parameters/filter'}
        - {$ref: '#/components/parameters/word'}
        - {$ref: '#/components/parameters/fingerprint'}
        - {$ref: '#/components/parameters/receiverName'}
        - {$ref: '#/components/parameters/kind'}
        - {$ref: '#/components/parameters/limit'}
        - {$ref: '#/components/parameters/cursor'}
        - {$ref: '#/components/parameters/places'}
        - {$ref: '#/components/parameters/heartbeats'}
        - {$ref: '#/components/parameters/ongoing'}
      responses:
        '200': {description: A page of events., content: {application/json: {schema: {$ref: '#/components/schemas/HistoryPage'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '404': {description: The history is disabled., content: {application/json: {schema: {type: string}}}}
        '503': {description: The history is busy or did not respond in time., content: {application/json: {schema: {type: string}}}}
  /api/v2/history/alerts:
    get:
      operationId: getHistoryAlerts
      summary: List the distinct alerts that have an event in a time range (Tocsin only)
      parameters:
        - {$ref: '#/components/parameters/from'}
        - {$ref: '#/components/parameters/to'}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200': {description: A page of alerts., content: {application/json: {schema: {$ref: '#/components/schemas/HistoryAlerts'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '404': {description: The history is disabled., content: {application/json: {schema: {type: string}}}}
        '503': {description: The history is busy or did not respond in time., content: {application/json: {schema: {type: string}}}}
  /api/v2/history/summary:
    get:
      operationId: getHistorySummary
      summary: Count past events (Tocsin only)
      description: The default range is the last 24 hours. Test notifications are not counted.
      parameters:
        - {$ref: '#/components/parameters/from'}
        - {$ref: '#/components/parameters/to'}
        - {$ref: '#/components/parameters/filter'}
        - {$ref: '#/components/parameters/word'}
        - {$ref: '#/components/parameters/fingerprint'}
        - {$ref: '#/components/parameters/receiverName'}
        - {$ref: '#/components/parameters/top'}
        - {$ref: '#/components/parameters/buckets'}
        - {$ref: '#/components/parameters/utcOffsets'}
        - {$ref: '#/components/parameters/csv'}
      responses:
        '200': {description: The counts., content: {application/json: {schema: {$ref: '#/components/schemas/HistorySummary'}}}}
        '400': {description: A parameter is invalid., content: {application/json: {schema: {type: string}}}}
        '404': {description: The history is disabled., content: {application/json: {schema: {type: string}}}}
        '503': {description: The history is busy or did not respond in time., content: {application/json: {schema: {type: string}}}}
  /api/v2/receivers:
    get:
      operationId: getReceivers
      summary: List the receivers
      parameters: [{$ref: '#/components/parameters/receiver_matchers'}]
      responses:
        '200':
          description: The receivers, in the order of the configuration.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Receiver'}}}}
        '400': {description: A matcher is invalid., content: {application/json: {schema: {type: string}}}}
  /api/v2/receivers/test:
    post:
      operationId: testReceiver
      summary: Send a test notification (Tocsin only)
      description: Each integration gets one attempt, without resolved alerts if its send_resolved is false. Nothing suppresses the test. It is recorded in the history, but not in the notification log.
      parameters: [{$ref: '#/components/parameters/testedReceiver'}, {$ref: '#/components/parameters/integration'}]
      requestBody: {required: true, content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PostableAlert'}}}}}
      responses:
        '200':
          description: The outcome for each integration.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/TestResult'}}}}
        '400': {description: 'The receiver, the integration or an alert is invalid.'}
        '403': {description: --web.enable-receiver-tests is not set., content: {application/json: {schema: {type: string}}}}
        '413': {description: The body is too large., content: {application/json: {schema: {type: string}}}}
        '422': {description: The body does not match the schema., content: {application/json: {schema: {$ref: '#/components/schemas/SchemaError'}}}}
        '503': {description: Too many tests are running., content: {application/json: {schema: {type: string}}}}
  /api/v2/shadow:
    get:
      operationId: getShadowReport
      summary: Read how a shadow differs from its source (Tocsin only)
      responses:
        '200': {description: The report., content: {application/json: {schema: {$ref: '#/components/schemas/ShadowReport'}}}}
        '404': {description: The server is not a shadow., content: {application/json: {schema: {type: string}}}}
    post:
      operationId: postShadowEvents
      summary: Read the report, with each notification compared to the source's events (Tocsin only)
      requestBody:
        description: Events of the source's event recorder. They are not stored.
        content: {application/json: {schema: {type: array, items: {type: object}}}}
      responses:
        '200': {description: The report., content: {application/json: {schema: {$ref: '#/components/schemas/ShadowReport'}}}}
        '404': {description: The server is not a shadow., content: {application/json: {schema: {type: string}}}}
        '400': {description: The events are invalid., content: {application/json: {schema: {type: string}}}}
  /api/v2/troubles:
    get:
      operationId: getTroubles
      summary: List this peer's health problems (Tocsin only)
      responses:
        '200':
          description: The current problems; none if the peer is healthy.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/HealthProblem'}}}}
  /api/v2/status:
    get:
      operationId: getStatus
      summary: Read the version, the peers and the configuration
      responses:
        '200': {description: The status., content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
  /-/healthy:
    get:
      summary: Probe the process
      responses:
        '200': {description: The process is serving requests., content: {text/plain: {schema: {type: string}}}}
    head: {summary: Probe the process, responses: {'200': {description: The process is serving requests.}}}
  /-/ready:
    get:
      summary: Probe the process
      responses:
        '200': {description: The process is serving requests., content: {text/plain: {schema: {type: string}}}}
    head: {summary: Probe the process, responses: {'200': {description: The process is serving requests.}}}
  /-/reload:
    post:
      operationId: reload
      summary: Reload the configuration
      responses:
        '200': {description: The new configuration is active.}
        '403': {description: A browser sent the request for another site., content: {text/plain: {schema: {type: string}}}}
        '500': {description: The file is invalid; the previous configuration stays active., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The process is shutting down., content: {text/plain: {schema: {type: string}}}}
  /metrics:
    get:
      operationId: getMetrics
      summary: Read the metrics
      responses:
        '200':
          description: Prometheus' text format, or OpenMetrics if the Accept header prefers it.
          content: {text/plain: {schema: {type: string}}}
  /api/v2/pages/changes:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/alerts:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/silences:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/routes:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/why:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/members:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/failures:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/sandbox:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/preview:
    post: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/resolutions:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/unacknowledge:
    post: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v2/pages/acknowledge:
    post: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /favicon.ico:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  '/assets/{path}':
    get:
      summary: Serves the web UI; unstable
      x-unstable: true
      parameters: [{$ref: '#/components/parameters/path'}]
      responses:
        default: {description: Not specified.}
  '/manual/{path}':
    get:
      summary: Serves this manual; unstable
      x-unstable: true
      parameters: [{$ref: '#/components/parameters/path'}]
      responses:
        default: {description: Not specified.}
  /ui:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  '/ui/{path}':
    get:
      summary: Serves the web UI; unstable
      x-unstable: true
      parameters: [{$ref: '#/components/parameters/path'}]
      responses:
        default: {description: Not specified.}
  /api/v1/status:
    get: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
  /api/v1/receivers:
    get: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
  /api/v1/alerts:
    get: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
    post: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
  /api/v1/silences:
    get: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
    post: {summary: Removed; use API v2, deprecated: true, responses: {'410': {description: The route was removed.}}}
  '/api/v1/silence/{id}':
    get:
      summary: Removed; use API v2
      deprecated: true
      parameters: [{$ref: '#/components/parameters/id'}]
      responses:
        '410': {description: The route was removed.}
    delete:
      summary: Removed; use API v2
      deprecated: true
      parameters: [{$ref: '#/components/parameters/id'}]
      responses:
        '410': {description: The route was removed.}
webhooks:
  notification:
    post:
      summary: A notification to a webhook integration
      parameters:
        - {name: Idempotency-Key, in: header, description: 'The same for every attempt at one notification, from any Tocsin peer.', schema: {type: string}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/WebhookPayload'}}}}
      responses:
        2XX: {description: The notification counts as delivered.}
        '429': {description: 'It is retried, after Retry-After or one minute, whichever is less.'}
        5XX: {description: It is retried with backoff.}
        4XX: {description: It is not retried before the group's next flush.}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
  parameters:
    filter:
      name: filter
      in: query
      description: Matchers such as team="db", all of which must match.
      schema: {type: array, items: {type: string}}
    receiver: {name: receiver, in: query, description: Regular expression that must match the whole name of a receiver., schema: {type: string}}
    receiver_matchers:
      name: receiver_matchers
      in: query
      description: Matchers on the labels of a receiver.
      schema: {type: array, items: {type: string}}
    active:
      name: active
      in: query
      description: Whether to include alerts that are neither silenced nor inhibited.
      schema: {type: boolean, default: true}
    silenced: {name: silenced, in: query, description: Whether to include silenced alerts., schema: {type: boolean, default: true}}
    inhibited: {name: inhibited, in: query, description: Whether to include inhibited alerts., schema: {type: boolean, default: true}}
    muted: {name: muted, in: query, description: Whether to include groups that a time interval mutes., schema: {type: boolean, default: true}}
    silenceFilter:
      name: filter
      in: query
      description: Matchers that the silence must have among its own.
      schema: {type: array, items: {type: string}}
    silenceActive: {name: active, in: query, description: Whether to include active silences., schema: {type: boolean, default: true}}
    pending: {name: pending, in: query, description: Whether to include silences that have not started., schema: {type: boolean, default: true}}
    expired: {name: expired, in: query, description: Whether to include expired silences., schema: {type: boolean, default: true}}
    silenceID: {name: silenceID, in: path, required: true, description: UUID of the silence., schema: {type: string}}
    id: {name: id, in: path, required: true, description: ID from the response that created it., schema: {type: string}}
    path: {name: path, in: path, required: true, description: Rest of the path., schema: {type: string}}
    fingerprint: {name: fingerprint, in: query, description: Selects one alert by its fingerprint., schema: {type: string}}
    ifUpdatedAt:
      name: ifUpdatedAt
      in: query
      description: The updatedAt of the silence as you read it. If it has changed since, or has expired, the status is 409 (Tocsin only).
      schema: {type: string, format: date-time}
    idempotencyKey:
      name: idempotencyKey
      in: query
      description: A random text. If your request with this key has already created a silence, the status is 409 (Tocsin only).
      schema: {type: string}
    replace: {name: replace, in: query, description: 'If false, alerts that are acknowledged already are skipped.', schema: {type: boolean, default: true}}
    createdBy: {name: createdBy, in: query, description: Who undoes it., schema: {type: string}}
    from:
      name: from
      in: query
      description: Start of the range, as RFC 3339, Unix seconds or a duration before now such as 24h.
      schema: {type: string}
    to: {name: to, in: query, description: 'End of the range, in the same forms.', schema: {type: string}}
    word: {name: word, in: query, description: 'Selects the alerts with a label whose value contains this text, in any case. Repeatable.', schema: {type: array, items: {type: string}}}
    receiverName: {name: receiver, in: query, description: Selects the notifications of the receiver with this name., schema: {type: string}}
    kind: {name: kind, in: query, description: Comma-separated kinds of events; all by default., schema: {type: string}}
    limit: {name: limit, in: query, description: 'Events per page, at most 1000.', schema: {type: integer, default: 100}}
    cursor: {name: cursor, in: query, description: The value of next in the previous page., schema: {type: string}}
    heartbeats: {name: heartbeats, in: query, description: 'If false, leave out the delivered repeats of alerts such as Watchdog, unless the request selects an alert name, a word, a fingerprint or a receiver.', schema: {type: boolean, default: true}}
    ongoing: {name: ongoing, in: query, description: Also list the firing events of episodes that began before the range and last into it., schema: {type: boolean, default: false}}
    places: {name: places, in: query, description: Add the member place to each alert., schema: {type: boolean, default: false}}
    top: {name: top, in: query, description: 'Names per list, at most 100.', schema: {type: integer, default: 10}}
    buckets: {name: buckets, in: query, description: 'Number of equal parts of the range, at most 1440.', schema: {type: integer, default: 48}}
    utcOffsets:
      name: utcOffsets
      in: query
      description: >-
        The time zone of nightPages, in seconds east of UTC. Each change of the clocks follows with its time in seconds since 1970,
        as in 3600,7200@1774746000. The default is UTC.
      schema: {type: string}
    csv: {name: csv, in: query, description: Adds all rows of this table as CSV., schema: {type: string, enum: [alerts, receivers]}}
    testedReceiver: {name: receiver, in: query, required: true, description: Name of the receiver to test., schema: {type: string}}
    integration: {name: integration, in: query, description: 'One integration such as slack[0]; all by default.', schema: {type: string}}
  schemas:
    SchemaError:
      type: object
      description: A request that does not match this specification.
      required: [code, message]
      properties:
        code: {type: integer}
        message: {type: string}
    PostableAlert:
      type: object
      description: An alert as a sender reports it.
      required: [labels]
      properties:
        labels: {type: object, additionalProperties: {type: string}, description: Identity of the alert; at least one label.}
        annotations: {type: object, additionalProperties: {type: string}, description: Descriptions that may change.}
        startsAt: {type: string, format: date-time, description: 'When it began. The default is endsAt if given, otherwise now. An empty string counts as missing.'}
        endsAt: {type: string, format: date-time, description: When it resolves unless it is resent. The default is now plus resolve_timeout. An empty string counts as missing.}
        generatorURL: {type: string, description: Link to its source.}
    Alert:
      type: object
      description: An alert that has not resolved.
      required: [labels, annotations, fingerprint, startsAt, endsAt, updatedAt, receivers, status]
      properties:
        labels: {type: object, additionalProperties: {type: string}}
        annotations: {type: object, additionalProperties: {type: string}}
        fingerprint: {type: string, description: 'Hash of the labels, as 16 hexadecimal digits.'}
        startsAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time, description: When it resolves unless it is resent.}
        updatedAt: {type: string, format: date-time, description: When it was last received.}
        generatorURL: {type: string}
        receivers: {type: array, items: {$ref: '#/components/schemas/ReceiverName'}, description: The receivers of its routes.}
        status: {$ref: '#/components/schemas/AlertStatus'}
        acknowledgement: {$ref: '#/components/schemas/Acknowledgement'}
    AlertStatus:
      type: object
      description: Whether an alert is suppressed, and by what.
      required: [state, silencedBy, inhibitedBy, mutedBy]
      properties:
        state: {type: string, enum: [active, suppressed], description: An acknowledged alert stays active.}
        silencedBy: {type: array, items: {type: string}, description: IDs of silences.}
        inhibitedBy: {type: array, items: {type: string}, description: Fingerprint of an inhibiting alert.}
        mutedBy: {type: array, items: {type: string}, description: Names of time intervals; filled only in the list of groups.}
    AlertGroup:
      type: object
      description: The alerts that are notified together.
      required: [labels, routeLabels, aggregation, receiver, alerts]
      properties:
        labels: {type: object, additionalProperties: {type: string}, description: Values of group_by.}
        routeLabels: {type: object, additionalProperties: {type: string}, description: 'The route''s labels, rendered.'}
        aggregation: {type: string, description: 'A hash of the route''s matchers, receiver and group_by. It is the same on all peers.'}
        receiver: {$ref: '#/components/schemas/ReceiverName'}
        alerts: {type: array, items: {$ref: '#/components/schemas/Alert'}}
    ReceiverName: {type: object, description: A reference to a receiver., required: [name], properties: {name: {type: string}}}
    Receiver:
      type: object
      description: A configured receiver.
      required: [name, labels]
      properties:
        name: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
    Matcher:
      type: object
      description: A condition on one label.
      required: [name, value, isRegex]
      properties:
        name: {type: string}
        value: {type: string}
        isRegex: {type: boolean, description: Whether value is a regular expression that must match the whole label value.}
        isEqual: {type: boolean, description: False negates the condition. The default is true.}
    PostableSilence:
      type: object
      description: A new or changed silence.
      required: [matchers, startsAt, endsAt, createdBy, comment]
      properties:
        id: {type: string, description: The silence to update; omit it to create one.}
        matchers:
          type: array
          items: {$ref: '#/components/schemas/Matcher'}
          description: All must match, and at least one must not match the empty string.
        startsAt: {type: string, format: date-time, description: A new silence starts now at the earliest.}
        endsAt: {type: string, format: date-time}
        createdBy: {type: string}
        comment: {type: string}
        annotations: {type: object, additionalProperties: {type: string}}
    SilenceCreated: {type: object, description: The result of saving a silence., required: [silenceID], properties: {silenceID: {type: string}}}
    Silence:
      type: object
      description: A stored silence, or the current or next occurrence of one in the overlay.
      required: [id, status, matchers, startsAt, endsAt, updatedAt, createdBy, comment]
      properties:
        id: {type: string}
        status: {$ref: '#/components/schemas/SilenceStatus'}
        matchers: {type: array, items: {$ref: '#/components/schemas/Matcher'}}
        startsAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
        createdBy: {type: string, description: Chosen by the client.}
        user: {type: string, description: The authenticated user who saved it (Tocsin only).}
        overlay: {$ref: '#/components/schemas/OverlayEntry'}
        comment: {type: string}
        annotations: {type: object, additionalProperties: {type: string}}
    OverlayEntry:
      type: object
      description: The entry of the overlay file that defines a silence (Tocsin only).
      required: [name, file, recurs]
      properties:
        name: {type: string}
        file: {type: string}
        recurs: {type: boolean}
    SilenceStatus:
      type: object
      description: The state of a silence at the time of the request.
      required: [state]
      properties:
        state: {type: string, enum: [pending, active, expired]}
    PostableAcknowledgement:
      type: object
      description: A request to acknowledge alerts.
      required: [alerts]
      properties:
        alerts:
          type: array
          items: {$ref: '#/components/schemas/Episode'}
          description: Items of GET /api/v2/alerts or of a webhook payload can be passed unchanged.
        createdBy: {type: string, description: Required unless the request has an authenticated user.}
        comment: {type: string}
        duration: {type: string, description: 'How long it lasts, such as 2h. The default is 4h, the maximum 30d.'}
        endsAt: {type: string, format: date-time, description: When it expires; instead of duration.}
    Episode:
      type: object
      description: One firing period of an alert.
      required: [labels, startsAt]
      properties:
        labels: {type: object, additionalProperties: {type: string}, description: All labels of the alert.}
        startsAt: {type: string, format: date-time, description: An alert that started later is skipped unless it can still escalate and has had no later page.}
    AcknowledgementCreated:
      type: object
      description: The result of acknowledging alerts.
      required: [id, endsAt, acknowledged, skipped, unsupportedPeers]
      properties:
        id: {type: string}
        endsAt: {type: string, format: date-time}
        acknowledged: {type: integer, description: Number of alerts that were acknowledged.}
        skipped: {type: integer, description: 'Number of alerts that do not fire or started later, and whose page can no longer be acknowledged.'}
        unsupportedPeers:
          type: array
          items: {type: string}
          description: Peers that do not know acknowledgements and still send repeat notifications.
    Acknowledgement:
      type: object
      description: The current acknowledgement of an alert (Tocsin only).
      required: [id, createdBy, comment, createdAt, endsAt]
      properties:
        id: {type: string}
        createdBy: {type: string}
        user: {type: string, description: The authenticated user.}
        comment: {type: string}
        createdAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time}
    AcknowledgedAlert:
      type: object
      description: An acknowledgement with its alert.
      required: [id, createdBy, comment, createdAt, endsAt, labels, fingerprint, startsAt]
      properties:
        id: {type: string, description: 'ID of the acknowledgement, which the alerts of one request share.'}
        createdBy: {type: string}
        user: {type: string, description: The authenticated user.}
        comment: {type: string}
        createdAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time, description: When the acknowledgement expires.}
        labels: {type: object, additionalProperties: {type: string}}
        fingerprint: {type: string}
        startsAt: {type: string, format: date-time, description: When the alert began.}
    Place:
      type: object
      additionalProperties: {type: string}
      description: The texts that name an alert for a person, by label name. A later release may choose other labels.
    Why:
      type: object
      description: The answers for the alerts that match.
      required: [unresponsivePeers, total, alike, alerts]
      properties:
        unresponsivePeers: {type: array, items: {type: string}, description: Peers whose failed attempts are not known.}
        total: {type: integer, description: Number of alerts that match.}
        alike: {type: integer, description: Number of alerts whose first answer reads like that of the first alert.}
        alerts:
          type: array
          description: At most 20. The alert with the worst first answer comes first.
          items:
            type: object
            required: [fingerprint, labels, destinations]
            properties:
              fingerprint: {type: string}
              labels: {type: object, additionalProperties: {type: string}}
              place: {$ref: '#/components/schemas/Place'}
              destinations: {type: array, items: {$ref: '#/components/schemas/Answer'}, description: 'In the order failing, waiting, sent, scheduled, suppressed, unneeded.'}
    Answer:
      type: object
      description: The state of one alert at one integration of a route.
      required: [route, receiver, state, summary]
      properties:
        route: {type: string, description: The route's ID.}
        receiver: {type: string}
        integration: {type: string, description: 'Kind and index, such as webhook[0]. Absent if the receiver has none.'}
        state:
          type: string
          enum: [failing, waiting, scheduled, suppressed, sent, unneeded]
          description: |
            From worst to best:

            - `failing`: The latest attempt for the alert's group has failed, or has had no result for 10 s, on any peer. Time: `since`.
            - `waiting`: The integration has not yet been notified that the alert fires, or that it has resolved. Time: `until`
              this peer's next flush; absent once a flush has seen the change.
            - `scheduled`: An escalation or a fallback is not due yet. Time: `until` it is due. That is only the earliest time if a silence or a time interval comes first.
            - `suppressed`: A silence, an inhibiting alert or a time interval suppresses the alert. Time: `until` both the
              silences and the time intervals have ended; absent if the alert is inhibited, or no end is found within 35 days.
            - `sent`: The integration's latest notification had the alert. Time: `notifiedAt`.
            - `unneeded`: The alert has resolved, an acknowledgement withholds the escalation, the fallback is on standby, or
              the receiver has no integrations. Time: `until` the acknowledgement ends.
        summary: {type: string, description: The state in words. They may change.}
        detail: {type: string, description: The cause or the error in words. They may change.}
        silencedBy: {type: string, description: ID of the silence that ends last.}
        inhibitedBy: {type: string, description: Fingerprint of the inhibiting alert.}
        since: {type: string, format: date-time, description: When the failures began.}
        until: {type: string, format: date-time, description: 'When the wait, the suppression or the acknowledgement ends.'}
        notifiedAt: {type: string, format: date-time, description: 'The latest accepted notification, if it had the alert as firing.'}
    GroupDecisions:
      type: object
      description: The recent decisions about one group and integration.
      required: [groupKey, labels, receiver, integration, decisions]
      properties:
        groupKey: {type: string}
        labels: {type: object, additionalProperties: {type: string}, description: Labels of the group.}
        receiver: {type: string}
        integration: {type: string, description: 'Kind and index, such as webhook[0].'}
        decisions: {type: array, items: {$ref: '#/components/schemas/Decision'}, description: Oldest first.}
    Decision:
      type: object
      description: One decision, or equal ones in a row.
      required: [decision, meaning, at, since, times]
      properties:
        decision:
          type: string
          enum: [told, told by another member, nothing new, end not wanted, muted, failed, waits for the cluster, waits for its turn, waits for another member, waits for the rate limit, waits for an answer, waits to escalate, waits to fall back]
          description: |
            The value told means notified, end means resolved notification, and member means peer.

            - `told`: The integration accepted a notification from this peer.
            - `told by another member`: Another peer sent the notification.
            - `nothing new`: The group has not changed, and `repeat_interval` has not passed or an acknowledgement withholds the
              repeat.
            - `end not wanted`: Only resolved alerts were left to notify, and `send_resolved` is false.
            - `muted`: Silences, inhibition or time intervals suppressed the notification.
            - `failed`: The last attempt failed.
            - `waits for the cluster`: The cluster has not settled since this peer started.
            - `waits for its turn`: Peers with a lower position go first.
            - `waits for another member`: Another peer is sending the notification.
            - `waits for the rate limit`: The notification is queued because of the destination's rate limit.
            - `waits for an answer`: The integration has not responded to an earlier notification.
            - `waits to escalate`: The escalation is not due yet. The field `firing` counts the unacknowledged alerts.
            - `waits to fall back`: The primary receiver has not accepted some alerts, but `fallback.after` has not passed yet.
              The field `firing` counts them.
        meaning: {type: string, description: Explanation for people; its wording may change.}
        at: {type: string, format: date-time, description: When it was last made.}
        since: {type: string, format: date-time, description: When it was first made.}
        times: {type: integer, description: How often it was made in a row.}
        reason: {type: string, description: 'Why a notification was due, as notification_reason in the webhook payload. An early repeat has the reason reminder, alerts returned or last notification was reduced.'}
        member: {type: string, description: Name of the peer that decided.}
        firing: {type: integer, description: Number of firing alerts.}
        resolved: {type: integer, description: Number of resolved alerts.}
        acknowledged: {type: integer, description: Number of acknowledged alerts.}
        attempts: {type: integer}
        error: {type: string, description: Error of the last attempt.}
    HistoryPage:
      type: object
      description: A page of the history.
      required: [events, status]
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/HistoryEvent'}, description: Newest first.}
        heartbeatsLeftOut: {type: integer, description: 'Number of repeats that heartbeats=false has left out of this page, if any.'}
        next: {type: string, description: 'Cursor of the next page, if there may be one.'}
        status: {$ref: '#/components/schemas/HistoryStatus'}
    HistoryAlerts:
      type: object
      description: A page of the distinct alerts in the history. It may be empty and still have a next page.
      required: [alerts, gaps, status]
      properties:
        alerts:
          type: array
          items:
            type: object
            required: [fingerprint, labels]
            properties:
              fingerprint: {type: string}
              labels: {type: object, additionalProperties: {type: string}}
        next: {type: string, description: 'Cursor of the next page, if there may be one.'}
        gaps: {type: integer, description: Number of gaps in the range.}
        oldestEventAt: {type: string, format: date-time, description: 'Time of the oldest event in the history, if it has any.'}
        status: {$ref: '#/components/schemas/HistoryStatus'}
    HistoryEvent:
      type: object
      description: A recorded event. Its kind decides which members it has.
      required: [kind, time]
      properties:
        kind: {type: string, enum: [firing, resolved, muted, acknowledgement, delivered, failed, silence, gap]}
        time: {type: string, format: date-time, description: 'When Alertmanager saw it. For a failure, when its first attempt began.'}
        labels:
          type: object
          additionalProperties: {type: string}
          description: The alert's labels, or those that the alerts of a notification share.
        severity: {type: string, enum: [critical, warning, info], description: For a firing event whose labels have a known severity.}
        fingerprint: {type: string}
        annotations: {type: object, additionalProperties: {type: string}}
        generatorURL: {type: string}
        outcome:
          type: string
          description: For an episode firing, resolved, expired or unknown. For a failure retryable, permanent or no response. For an acknowledgement acknowledged or undone. For a silence saved or expired. For a shadow's notification not sent.
        cause: {type: string, description: 'Why the alert was muted, the notification was sent, or events were lost.'}
        role: {type: string, enum: [direct, escalation, fallback, test], description: 'Role of the notification''s route, or test for a test notification. Absent if it was not recorded.'}
        id: {type: string, description: 'ID of the silence or acknowledgement, or the notification''s idempotency key. A failure has the key of its first attempt.'}
        startsAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time}
        firedAt: {type: string, format: date-time, description: When the episode that resolved had begun.}
        resolvedAt: {type: string, format: date-time, description: When the episode resolved.}
        peer: {type: string, description: 'The peer that notified, or lost events.'}
        receiver: {type: string}
        integration: {type: string}
        place: {$ref: '#/components/schemas/Place'}
        groupLabels: {type: object, additionalProperties: {type: string}}
        firing: {type: integer, description: Number of firing alerts in the notification.}
        resolved: {type: integer, description: Number of resolved alerts in the notification.}
        unlisted: {type: integer, description: 'Number of those alerts that a shortened notification only counted, as with max_alerts.'}
        alerts: {type: array, items: {$ref: '#/components/schemas/HistoryAlert'}, description: The first ten alerts of the notification.}
        attempts: {type: integer}
        error: {type: string}
        lastAttemptAt: {type: string, format: date-time}
        deliveredAt: {type: string, format: date-time, description: When a later attempt succeeded.}
        nextDeliveryAt: {type: string, format: date-time, description: 'Replaces deliveredAt if the next delivery lacked some of its updates, for example about an alert that was silenced meanwhile.'}
        omitted: {type: integer, description: Number of alerts whose update that delivery lacked.}
        inhibitedBy: {type: object, additionalProperties: {type: string}, description: Labels of the inhibiting alert.}
        timeIntervals: {type: string, description: Names of the muting time intervals.}
        matchers: {type: string, description: The silence's matchers.}
        overlay: {$ref: '#/components/schemas/OverlayEntry'}
        createdBy: {type: string}
        user: {type: string, description: The authenticated user.}
        comment: {type: string}
        since: {type: string, format: date-time, description: Start of the gap.}
        lost: {type: integer, description: 'Number of lost events, if it is known.'}
    HistoryAlert:
      type: object
      description: An alert of a recorded notification.
      required: [fingerprint, status]
      properties:
        fingerprint: {type: string}
        status: {type: string, enum: [firing, resolved]}
        labels: {type: object, additionalProperties: {type: string}}
        place: {$ref: '#/components/schemas/Place'}
    HistoryStatus:
      type: object
      description: Why a result may lack events.
      required: [queued, dropped, unsharedPeers]
      properties:
        prunedUntil: {type: string, format: date-time, description: Older events were deleted.}
        queued: {type: integer, description: Events that are not written yet.}
        dropped: {type: integer, description: Events that were lost.}
        writeError: {type: string, description: Why the database cannot be written.}
        unsharedPeers: {type: array, items: {type: string}, description: Peers that do not share their history.}
    HistorySummary:
      type: object
      description: Counts of the events in a range.
      required: [to, buckets, alerts, receivers, heartbeats, gaps, truncated, status]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        buckets: {type: array, items: {$ref: '#/components/schemas/HistoryBucket'}, description: 'Equal parts of the range, oldest first.'}
        alerts: {type: array, items: {$ref: '#/components/schemas/HistoryCounts'}, description: The noisiest alert names.}
        receivers: {type: array, items: {$ref: '#/components/schemas/HistoryCounts'}, description: The noisiest receivers.}
        heartbeats: {type: array, items: {$ref: '#/components/schemas/HistoryHeartbeat'}, description: What the other counts leave out.}
        hasMoreNames: {type: boolean, description: A list has more names than `top`.}
        truncated: {type: boolean, description: The range has too many names or pages to count exactly.}
        oldestEventAt: {type: string, format: date-time, description: The history has no event before this time.}
        csv: {type: string, description: The table that the parameter csv names.}
        gaps: {type: integer, description: Number of gaps in the range.}
        status: {$ref: '#/components/schemas/HistoryStatus'}
    HistoryHeartbeat:
      type: object
      description: The repeats of an alert with a name such as Watchdog.
      required: [name, repeats]
      properties:
        name: {type: string}
        repeats: {type: integer}
    HistoryBucket:
      type: object
      description: Counts of one part of the range.
      required: [episodes, wereFiring, delivered, failed]
      properties:
        episodes: {type: integer, description: Episodes that began.}
        wereFiring: {type: integer, description: Episodes that fired then and have since resolved.}
        delivered: {type: integer, description: Notifications that were accepted.}
        failed: {type: integer, description: Notifications that failed.}
    HistoryCounts:
      type: object
      description: Counts of one alert name or receiver.
      required: [name, delivered, failed, pages, repeats, nightPages, acknowledgeable, acknowledged]
      properties:
        name: {type: string}
        episodes: {type: integer, description: "Only for alerts, and not with `receiver`."}
        firingSeconds: {type: integer, description: It includes the episodes that still fire. It is absent if this peer does not know how long they have fired.}
        delivered: {type: integer}
        pages: {type: integer, description: Delivered notifications that were not sent for a resolution. A receiver's integrations count once.}
        repeats: {type: integer, description: Pages that were sent because repeat_interval had passed.}
        nightPages: {type: integer, description: 'Pages from 22:00 up to 08:00.'}
        acknowledgeable: {type: integer, description: Pages that are neither repeats nor escalations.}
        acknowledged: {type: integer, description: How many of the acknowledgeable pages were acknowledged.}
        medianAckSeconds: {type: integer, description: From a page to its acknowledgement. Absent if none was acknowledged.}
        meanAckSeconds: {type: integer, description: The mean of the same times.}
        maxAckSeconds: {type: integer, description: The longest of the same times.}
        escalations: {type: integer, description: Pages of escalations that are not repeats. Absent if a page has no recorded role.}
        failed: {type: integer}
    TestResult:
      type: object
      description: The outcome of one test notification.
      required: [integration, status, delivered, milliseconds]
      properties:
        integration: {type: string, description: 'Kind and index, such as webhook[0].'}
        status: {type: string, enum: [firing, resolved]}
        delivered: {type: boolean}
        skipped: {type: string, description: Why no attempt was made. This is no failure.}
        milliseconds: {type: integer, description: Duration of the attempt.}
        answer: {type: string, description: The service's response.}
        error: {type: string}
        leftOut: {type: string, description: Fields that were omitted because their templates failed.}
    ShadowReport:
      type: object
      required: [verdict, summary, since, sources, differences, integrations, unseen]
      properties:
        verdict: {type: string, enum: [same, different, incomplete]}
        summary: {type: string}
        since: {type: string, format: date-time}
        sources: {type: array, items: {type: string}}
        differences:
          type: array
          items:
            type: object
            properties:
              kind: {type: string, enum: [routing, silence, inhibition, template, rejected, configuration, notification]}
              subject: {type: string, description: An example.}
              source: {type: string}
              shadow: {type: string}
              explanation: {type: string, description: The known cause; absent if there is none.}
              count: {type: integer}
              lastAt: {type: string, format: date-time}
        integrations:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              source: {type: number}
              sourceFailed: {type: number}
              shadow: {type: number}
              shadowAtStart: {type: number}
        unseen: {type: array, items: {type: string}}
    HealthProblem:
      type: object
      description: A health problem of this peer.
      required: [kind, name, meaning]
      properties:
        kind: {type: string, enum: [receiver, state, loss, peer, memory, configuration, file, internal, safe_mode, sender, web_config, sharing, access]}
        name: {type: string, description: 'The failing integration, state file, peer, alert name, configuration file, source line or data directory. For the kinds state and loss it is nflog, silences, alerts, acks, ledger, waits or history. For sender it is clock, for sharing alerts, and for access the file or the caller.'}
        since: {type: string, format: date-time}
        meaning: {type: string, description: 'Effect on notifications, for people; its wording may change.'}
        error: {type: string}
        untried: {type: boolean, description: 'The failed notification was withdrawn, so the receiver may work again. The metrics leave this problem out.'}
    Status:
      type: object
      description: The status of this peer.
      required: [cluster, config, uptime, versionInfo]
      properties:
        cluster: {$ref: '#/components/schemas/Cluster'}
        config: {$ref: '#/components/schemas/Config'}
        uptime: {type: string, format: date-time, description: When the process started.}
        versionInfo: {$ref: '#/components/schemas/VersionInfo'}
    Cluster:
      type: object
      description: The cluster as this peer sees it.
      required: [status, peers]
      properties:
        name: {type: string, description: Name of this peer.}
        status: {type: string, enum: [ready, settling, disabled]}
        peers: {type: array, items: {$ref: '#/components/schemas/Peer'}, description: 'The live peers, including this one.'}
    Peer:
      type: object
      description: A peer of the cluster.
      required: [name, address]
      properties:
        name: {type: string}
        address: {type: string, description: Its gossip address.}
    Config:
      type: object
      description: The active configuration.
      required: [original]
      properties:
        original: {type: string, description: 'As YAML, with defaults filled in and secrets masked.'}
    VersionInfo:
      type: object
      description: The build.
      required: [version, revision, branch, buildDate, buildUser, goVersion]
      properties:
        version: {type: string, description: The upstream version whose behaviour is implemented.}
        revision: {type: string, description: Tocsin's commit.}
        branch: {type: string}
        buildDate: {type: string}
        buildUser: {type: string}
        goVersion: {type: string, description: The compiler.}
    WebhookPayload:
      type: object
      description: The default body of a webhook notification.
      required: [version, receiver, status, notification_reason, groupKey, groupLabels, commonLabels, commonAnnotations, routeLabels, aggregation, externalURL, truncatedAlerts, alerts]
      properties:
        version: {type: string, enum: ['4']}
        receiver: {type: string}
        status: {type: string, enum: [firing, resolved], description: Firing if any alert of the group fires.}
        notification_reason:
          type: string
          description: One of first notification, new alerts added, some alerts resolved, all alerts resolved and repeat interval elapsed.
        fallbackReason: {type: string, description: Which receiver did not accept the notification and why. Only a fallback receiver gets it.}
        groupKey: {type: string, description: Identity of the group.}
        groupLabels: {type: object, additionalProperties: {type: string}, description: Values of group_by.}
        commonLabels: {type: object, additionalProperties: {type: string}, description: Labels that all alerts share.}
        commonAnnotations: {type: object, additionalProperties: {type: string}, description: Annotations that all alerts share.}
        routeLabels: {type: object, additionalProperties: {type: string}, description: 'The route''s labels, rendered.'}
        aggregation: {type: string, description: 'A hash of the route''s matchers, receiver and group_by. It is the same on all peers.'}
        externalURL: {type: string, description: Value of --web.external-url.}
        ackURL: {type: string, description: 'With include_links, the page that acknowledges the firing alerts. Absent if none fires.'}
        truncatedAlerts: {type: integer, description: Number of alerts that were left out for max_alerts or after a rejection.}
        alerts: {type: array, items: {$ref: '#/components/schemas/WebhookAlert'}}
    WebhookAlert:
      type: object
      description: An alert of a notification.
      required: [status, labels, annotations, startsAt, endsAt, generatorURL, fingerprint]
      properties:
        status: {type: string, enum: [firing, resolved]}
        labels: {type: object, additionalProperties: {type: string}}
        annotations: {type: object, additionalProperties: {type: string}}
        startsAt: {type: string, format: date-time}
        endsAt: {type: string, format: date-time, description: When it resolved; meaningful only if it has.}
        generatorURL: {type: string}
        fingerprint: {type: string}
        url: {type: string, description: 'With include_links, its page in the web UI.'}
        acknowledgedBy: {type: string, description: 'With include_links, who has acknowledged it. Absent if nobody has.'}
