# SPDX-License-Identifier: Apache-2.0
openapi: 3.1.0
info:
  title: Tocsin vmalert
  version: '1'
  description: Paths are relative to -http.pathPrefix. Each path below /api/v1 also exists below /vmalert/api/v1. IDs are 64-bit numbers in strings. Errors of the API are sent as text/plain and contain a JSON object with error and errorType, the status code.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers: [{url: 'http://localhost:8880'}]
security: [{}, {basic: []}]
paths:
  /api/v1/rules:
    get:
      operationId: getRules
      summary: List the groups with their rules
      parameters:
        - {$ref: '#/components/parameters/type'}
        - {$ref: '#/components/parameters/rule_group'}
        - {$ref: '#/components/parameters/file'}
        - {$ref: '#/components/parameters/rule_name'}
        - {$ref: '#/components/parameters/match'}
        - {$ref: '#/components/parameters/datasource_type'}
        - {$ref: '#/components/parameters/state'}
        - {$ref: '#/components/parameters/filter'}
        - {$ref: '#/components/parameters/search'}
        - {$ref: '#/components/parameters/exclude_alerts'}
        - {$ref: '#/components/parameters/extended_states'}
        - {$ref: '#/components/parameters/group_limit'}
        - {$ref: '#/components/parameters/page_num'}
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: The groups that have a matching rule, sorted by name and file.
          content: {application/json: {schema: {$ref: '#/components/schemas/RulesResponse'}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
  /api/v1/alerts:
    get:
      operationId: getAlerts
      summary: List the pending and firing alerts
      parameters:
        - {$ref: '#/components/parameters/rule_group'}
        - {$ref: '#/components/parameters/file'}
        - {$ref: '#/components/parameters/match'}
        - {$ref: '#/components/parameters/datasource_type'}
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200': {description: The alerts., content: {application/json: {schema: {$ref: '#/components/schemas/AlertsResponse'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The memory budget is too small for the list; use a filter., content: {text/plain: {schema: {type: string}}}}
  /api/v1/group:
    get:
      operationId: getGroup
      summary: Read a group
      parameters: [{$ref: '#/components/parameters/group_id'}]
      responses:
        '200': {description: The group., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '404': {description: No such object is loaded., content: {text/plain: {schema: {type: string}}}}
        '502': {description: The shard member that evaluates the group did not respond., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The group belongs to a shard member that is unreachable., content: {text/plain: {schema: {type: string}}}}
  /api/v1/rule:
    get:
      operationId: getRule
      summary: Read a rule with its recent evaluations
      parameters: [{$ref: '#/components/parameters/group_id'}, {$ref: '#/components/parameters/rule_id'}, {$ref: '#/components/parameters/extended_states'}]
      responses:
        '200': {description: The rule., content: {application/json: {schema: {$ref: '#/components/schemas/Rule'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '404': {description: No such object is loaded., content: {text/plain: {schema: {type: string}}}}
        '502': {description: The shard member that evaluates the group did not respond., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The group belongs to a shard member that is unreachable., content: {text/plain: {schema: {type: string}}}}
  /api/v1/alert:
    get:
      operationId: getAlert
      summary: Read an alert
      parameters: [{$ref: '#/components/parameters/group_id'}, {$ref: '#/components/parameters/alert_id'}]
      responses:
        '200': {description: The alert., content: {application/json: {schema: {$ref: '#/components/schemas/Alert'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '404': {description: No such object is loaded., content: {text/plain: {schema: {type: string}}}}
        '502': {description: The shard member that evaluates the group did not respond., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The group belongs to a shard member that is unreachable., content: {text/plain: {schema: {type: string}}}}
  /api/v1/notifiers:
    get:
      operationId: getNotifiers
      summary: List the Alertmanagers
      parameters: [{$ref: '#/components/parameters/check'}]
      responses:
        '200':
          description: The notifiers by kind of discovery.
          content: {application/json: {schema: {$ref: '#/components/schemas/NotifiersResponse'}}}
  /api/v1/status/buildinfo:
    get:
      operationId: getBuildInfo
      summary: Get the version, which Grafana requests before it lists rules (Tocsin only)
      responses:
        '200':
          description: The version.
          content: {application/json: {schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: object, required: [version], properties: {version: {type: string}}}}}}}
  /api/v1/graph:
    get:
      operationId: getGraph
      summary: Query the recent values of a rule or alert (Tocsin only)
      description: Either rule_id or alert_id is required. Only rules of type prometheus have a graph.
      parameters:
        - {$ref: '#/components/parameters/group_id'}
        - {$ref: '#/components/parameters/optionalRule'}
        - {$ref: '#/components/parameters/optionalAlert'}
        - {$ref: '#/components/parameters/range'}
        - {$ref: '#/components/parameters/end'}
      responses:
        '200': {description: The series to plot., content: {application/json: {schema: {$ref: '#/components/schemas/Graph'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '404': {description: No such object is loaded., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many graphs are being queried., content: {text/plain: {schema: {type: string}}}}
        '502': {description: The query failed., content: {text/plain: {schema: {type: string}}}}
        '504': {description: The datasource is too slow., content: {text/plain: {schema: {type: string}}}}
  /api/v1/lookup:
    get:
      operationId: lookUp
      summary: Find a rule or alert by its ID, in any group (Tocsin only)
      description: A group's ID changes with its interval or its file, but the IDs of its rules and alerts stay. An invalid ID matches nothing.
      parameters:
        - {$ref: '#/components/parameters/optionalRule'}
        - {$ref: '#/components/parameters/optionalAlert'}
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200': {description: The rules that have this ID or this alert., content: {application/json: {schema: {$ref: '#/components/schemas/LookupResponse'}}}}
  /api/v1/matches:
    get:
      operationId: getMatches
      summary: Ask the datasource which rules of a group match no series (Tocsin only)
      parameters: [{$ref: '#/components/parameters/group_id'}]
      responses:
        '200':
          description: The IDs of the rules that cannot have a result, because selectors that they need find no series.
          content:
            application/json:
              schema:
                type: object
                required: [unmatched, errors]
                properties:
                  unmatched: {type: array, items: {type: string}}
                  errors: {type: object, additionalProperties: {type: string}, description: 'By rule ID, why the datasource has rejected the query about that rule.'}
        '404': {description: No such group of type prometheus is loaded., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many groups are being queried., content: {text/plain: {schema: {type: string}}}}
        '502': {description: The query failed., content: {text/plain: {schema: {type: string}}}}
        '504': {description: The datasource is too slow., content: {text/plain: {schema: {type: string}}}}
  /api/v1/lint:
    get:
      operationId: getFindings
      summary: List the findings of the offline checks (Tocsin only)
      parameters: [{$ref: '#/components/parameters/optionalGroup'}, {$ref: '#/components/parameters/optionalRule'}]
      responses:
        '200':
          description: The findings about the loaded rules.
          content: {application/json: {schema: {$ref: '#/components/schemas/FindingsResponse'}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many requests are waiting., content: {text/plain: {schema: {type: string}}}}
  /api/v1/lint/live:
    post:
      operationId: checkRule
      summary: Check a rule against the datasource (Tocsin only)
      parameters: [{$ref: '#/components/parameters/group_id'}, {$ref: '#/components/parameters/rule_id'}]
      responses:
        '200': {description: The findings about the rule., content: {application/json: {schema: {$ref: '#/components/schemas/FindingsResponse'}}}}
        '400': {description: A parameter is invalid., content: {text/plain: {schema: {type: string}}}}
        '403': {description: A browser sent the request for another site., content: {text/plain: {schema: {type: string}}}}
        '404': {description: No such object is loaded., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many checks are running., content: {text/plain: {schema: {type: string}}}}
        '504': {description: The datasource is too slow., content: {text/plain: {schema: {type: string}}}}
  /-/reload:
    post:
      operationId: reload
      summary: Reload the rules and notifiers, and wait for the result
      parameters: [{$ref: '#/components/parameters/authKey'}]
      responses:
        '200': {description: The reload has succeeded.}
        '401': {description: The credentials are missing or wrong., content: {text/plain: {schema: {type: string}}}}
        '403': {description: A browser sent the request for another site., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many requests are waiting. The reload still takes place., content: {text/plain: {schema: {type: string}}}}
        '500': {description: A file was not loaded. The body has the cause., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The server is stopping., content: {text/plain: {schema: {type: string}}}}
    get:
      operationId: reloadGet
      summary: Reload the rules and notifiers, and wait for the result
      parameters: [{$ref: '#/components/parameters/authKey'}]
      responses:
        '200': {description: The reload has succeeded.}
        '401': {description: The credentials are missing or wrong., content: {text/plain: {schema: {type: string}}}}
        '403': {description: A browser sent the request for another site., content: {text/plain: {schema: {type: string}}}}
        '429': {description: Too many requests are waiting. The reload still takes place., content: {text/plain: {schema: {type: string}}}}
        '500': {description: A file was not loaded. The body has the cause., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The server is stopping., content: {text/plain: {schema: {type: string}}}}
  /health:
    get:
      operationId: getHealth
      summary: Probe the process
      responses:
        '200': {description: The process is serving requests., content: {text/plain: {schema: {type: string}}}}
        '503': {description: The process is waiting out -http.shutdownDelay., content: {text/plain: {schema: {type: string}}}}
  /-/healthy:
    get:
      operationId: getHealthy
      summary: Probe the process
      responses:
        '200': {description: The process is serving requests., content: {text/plain: {schema: {type: string}}}}
  /-/ready:
    get:
      operationId: getReady
      summary: Probe readiness
      responses:
        '200': {description: The process is ready., content: {text/plain: {schema: {type: string}}}}
        '503':
          description: Discovery has not found a notifier yet, or a rule file has been invalid since the start.
          content: {text/plain: {schema: {type: string}}}
  /ping:
    get:
      operationId: ping
      summary: Probe the process as InfluxDB clients do
      parameters: [{$ref: '#/components/parameters/verbose'}]
      responses:
        '200': {description: The response if verbose is true.}
        '204': {description: The process is serving requests.}
  /metrics:
    get:
      operationId: getMetrics
      summary: Read the metrics
      parameters: [{$ref: '#/components/parameters/authKey'}]
      responses:
        '200':
          description: Prometheus' text format, or OpenMetrics if the Accept header prefers it.
          content: {text/plain: {schema: {type: string}}}
        '401': {description: The credentials are missing or wrong., content: {text/plain: {schema: {type: string}}}}
  /flags:
    get:
      operationId: getFlags
      summary: List the flags that are set
      parameters: [{$ref: '#/components/parameters/authKey'}]
      responses:
        '200': {description: 'One flag per line, with secrets masked.', content: {text/plain: {schema: {type: string}}}}
        '401': {description: The credentials are missing or wrong., content: {text/plain: {schema: {type: string}}}}
  /robots.txt:
    get:
      operationId: getRobots
      summary: Exclude crawlers
      responses:
        '200': {description: A rule that disallows everything., content: {text/plain: {schema: {type: string}}}}
  /debug/pprof/:
    get:
      operationId: getProfiles
      summary: Not supported
      responses:
        '404': {description: There are no profiles., content: {text/plain: {schema: {type: string}}}}
  /api/v1/cluster/report:
    get: {summary: Serves other shard members; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /api/v1/cluster/states:
    post: {summary: Serves other shard members; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /favicon.ico:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /rules:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/groups:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/alerts:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/alert:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/rule:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  /vmalert/notifiers:
    get: {summary: Serves the web UI; unstable, x-unstable: true, responses: {default: {description: Not specified.}}}
  '/vmalert/static/{path}':
    get:
      summary: Serves the web UI; unstable
      x-unstable: true
      parameters: [{$ref: '#/components/parameters/path'}]
      responses:
        default: {description: Not specified.}
  '/vmalert/manual/{path}':
    get:
      summary: Serves this manual; unstable
      x-unstable: true
      parameters: [{$ref: '#/components/parameters/path'}]
      responses:
        default: {description: Not specified.}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
  parameters:
    group_id: {name: group_id, in: query, required: true, description: ID of the group., schema: {type: string}}
    rule_id: {name: rule_id, in: query, required: true, description: ID of the rule., schema: {type: string}}
    alert_id: {name: alert_id, in: query, required: true, description: ID of the alert., schema: {type: string}}
    optionalGroup: {name: group_id, in: query, description: Selects one group., schema: {type: string}}
    optionalRule: {name: rule_id, in: query, description: Selects one rule., schema: {type: string}}
    optionalAlert: {name: alert_id, in: query, description: Selects one alert., schema: {type: string}}
    type: {name: type, in: query, description: Selects alerting or recording rules., schema: {type: string, enum: [alert, record]}}
    rule_group: {name: 'rule_group[]', in: query, description: Names of groups., schema: {type: array, items: {type: string}}}
    file: {name: 'file[]', in: query, description: Paths of rule files., schema: {type: array, items: {type: string}}}
    rule_name: {name: 'rule_name[]', in: query, description: Names of rules., schema: {type: array, items: {type: string}}}
    match:
      name: match[]
      in: query
      description: Series selectors, one of which must match the labels.
      schema: {type: array, items: {type: string}}
    datasource_type: {name: datasource_type, in: query, description: Type of the group., schema: {type: string, enum: [prometheus, graphite, vlogs]}}
    state:
      name: state
      in: query
      description: Comma-separated states, from firing, pending, inactive, ok, nomatch and unhealthy. With extended_states, unhealthy omits the rules that have alerts.
      schema: {type: string}
    filter: {name: filter, in: query, description: Another name for state., schema: {type: string}}
    search: {name: search, in: query, description: 'Text to find in the names of groups, files and rules, ignoring case.', schema: {type: string}}
    exclude_alerts: {name: exclude_alerts, in: query, description: Whether to omit the alerts of rules., schema: {type: boolean, default: false}}
    extended_states:
      name: extended_states
      in: query
      description: Whether state may also be ok, nomatch or unhealthy.
      schema: {type: boolean, default: false}
    group_limit: {name: group_limit, in: query, description: Groups per page., schema: {type: integer}}
    page_num: {name: page_num, in: query, description: 'Page to return, from 1. It needs group_limit.', schema: {type: integer}}
    cluster:
      name: cluster
      in: query
      description: Whether to merge the results of all shard members (Tocsin only).
      schema: {type: boolean, default: false}
    check:
      name: check
      in: query
      description: Whether to add health and problem, and to post an empty list to each idle notifier. A later response has the result (Tocsin only).
      schema: {type: boolean, default: false}
    range: {name: range, in: query, description: 'How far back to query, from 1m to 7d.', schema: {type: string, default: 1h}}
    end: {name: end, in: query, description: 'The end of the range in Unix seconds. By default, and at the latest, it is the present.', schema: {type: integer}}
    authKey:
      name: authKey
      in: query
      description: The value of -reloadAuthKey, -metricsAuthKey or -flagsAuthKey, if that flag is set.
      schema: {type: string}
    verbose: {name: verbose, in: query, description: Whether to respond with 200., schema: {type: boolean}}
    path: {name: path, in: path, required: true, description: Rest of the path., schema: {type: string}}
  schemas:
    RulesResponse:
      type: object
      description: A list of groups.
      required: [status, data]
      properties:
        status: {type: string, enum: [success]}
        page: {type: integer}
        total_pages: {type: integer}
        total_groups: {type: integer, description: Only with group_limit.}
        total_rules: {type: integer, description: Only with group_limit.}
        warnings: {type: array, items: {type: string}, description: Shard members whose results are missing.}
        data: {$ref: '#/components/schemas/RulesData'}
    RulesData:
      type: object
      description: The groups of a response.
      required: [groups]
      properties:
        groups: {type: array, items: {$ref: '#/components/schemas/Group'}}
    AlertsResponse:
      type: object
      description: A list of alerts.
      required: [status, data]
      properties:
        status: {type: string, enum: [success]}
        warnings: {type: array, items: {type: string}, description: Shard members whose results are missing.}
        data: {$ref: '#/components/schemas/AlertsData'}
    AlertsData:
      type: object
      description: The alerts of a response.
      required: [alerts]
      properties:
        alerts: {type: array, items: {$ref: '#/components/schemas/Alert'}}
    Group:
      type: object
      description: A rule group.
      required: [id, name, file, type, interval, concurrency, lastEvaluation, rules, states]
      properties:
        id: {type: string}
        name: {type: string}
        file: {type: string}
        type: {type: string, enum: [prometheus, graphite, vlogs]}
        datasource: {type: string, description: 'Its name, unless it is that of -datasource.url.'}
        tenant: {type: string}
        interval: {type: number, description: In seconds.}
        eval_offset: {type: number, description: In seconds.}
        eval_delay: {type: number, description: In seconds.}
        disabledRules:
          type: array
          description: The rules that the rule overlay has disabled.
          items:
            type: object
            required: [name, line]
            properties:
              name: {type: string}
              line: {type: integer, description: Of the entry in the overlay.}
        concurrency: {type: integer}
        lastEvaluation: {type: string, format: date-time}
        params: {type: array, items: {type: string}, description: 'Each as name=value, with secrets masked.'}
        headers: {type: array, items: {type: string}, description: With secrets masked.}
        notifier_headers: {type: array, items: {type: string}, description: With secrets masked.}
        labels: {type: object, additionalProperties: {type: string}}
        rules: {type: array, items: {$ref: '#/components/schemas/Rule'}}
        states: {type: object, additionalProperties: {type: integer}, description: Number of listed rules in each state.}
    Rule:
      type: object
      description: An alerting or recording rule.
      required: [id, group_id, group_name, file, name, type, datasourceType, query, duration, keep_firing_for, debug, state, health, lastError, lastEvaluation, evaluationTime, lastSamples, max_updates_entries]
      properties:
        id: {type: string}
        group_id: {type: string}
        group_name: {type: string}
        file: {type: string}
        name: {type: string}
        type: {type: string, enum: [alerting, recording]}
        datasourceType: {type: string, enum: [prometheus, graphite, vlogs]}
        datasource: {type: string, description: As in the group.}
        query: {type: string}
        duration: {type: number, description: 'The rule''s for, in seconds.'}
        keep_firing_for: {type: number, description: In seconds.}
        labels: {type: object, additionalProperties: {type: string}}
        annotations: {type: object, additionalProperties: {type: string}}
        debug: {type: boolean}
        state: {type: string, description: 'One of firing, pending and inactive, or empty for a recording rule. See extended_states.'}
        health: {type: string, enum: [ok, err]}
        lastError: {type: string, description: Empty if the rule is healthy.}
        lastErrorCause: {type: string, description: 'If a query has failed, lastError without the URL of the request. Tocsin only.'}
        lastEvaluation: {type: string, format: date-time}
        evaluationTime: {type: number, description: 'Duration of the last evaluation, in seconds.'}
        lastSamples: {type: integer, description: Samples that the last evaluation returned.}
        lastSeriesFetched: {type: integer, description: 'Series that the datasource read for it, if it reports them.'}
        staleSince: {type: string, format: date-time, description: Since when the datasource's freshness check has failed.}
        partialSince: {type: string, format: date-time, description: Since when the datasource's responses have been partial.}
        remoteWrite:
          type: object
          description: Only a recording rule has it, and only while remote write is failing. Tocsin only.
          properties:
            failing: {type: integer, description: Remote write targets whose last request has failed.}
            targets: {type: integer, description: All remote write targets.}
        warnings: {type: array, items: {type: string}, description: Warnings in the datasource's last response.}
        infos: {type: array, items: {type: string}, description: Notes in the datasource's last response.}
        alerts: {type: array, items: {$ref: '#/components/schemas/Alert'}}
        alertsOmitted: {type: integer, description: Alerts that are not listed for lack of memory.}
        max_updates_entries: {type: integer, description: Number of evaluations that are kept.}
        overlay:
          type: array
          description: What the rule overlay has changed in this rule.
          items:
            type: object
            required: [key, before, after, line]
            properties:
              key: {type: string, description: 'Such as for, threshold or labels.severity.'}
              before: {type: string, description: The value in the rule file. Empty if the rule had no such label or annotation.}
              after: {type: string, description: Empty if the label or annotation is removed.}
              line: {type: integer, description: In the overlay.}
        updates: {type: array, items: {$ref: '#/components/schemas/Evaluation'}, description: Only in GET /api/v1/rule.}
    Evaluation:
      type: object
      description: One evaluation of a rule.
      required: [time, at, duration, error, samples, series_fetched, curl]
      properties:
        time: {type: string, format: date-time, description: When it ran.}
        at: {type: string, format: date-time, description: The time that it queried.}
        duration: {type: integer, description: In nanoseconds.}
        error: {type: [string, 'null']}
        error_cause: {type: string, description: 'If the query has failed, the error without the URL of the request. Tocsin only.'}
        samples: {type: integer}
        series_fetched: {type: [integer, 'null']}
        curl: {type: string, description: A command that repeats the query.}
    Alert:
      type: object
      description: A pending or firing alert.
      required: [id, rule_id, group_id, name, state, value, annotations, activeAt, expression, source, restored, stabilizing]
      properties:
        id: {type: string}
        rule_id: {type: string}
        group_id: {type: string}
        name: {type: string}
        state: {type: string, enum: [pending, firing]}
        value: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
        annotations: {type: object, additionalProperties: {type: string}}
        activeAt: {type: string, format: date-time, description: When it became pending.}
        expression: {type: string}
        source: {type: string, description: The link that is sent as generatorURL.}
        restored: {type: boolean, description: Whether its state was restored after a restart.}
        stabilizing: {type: boolean, description: Whether only keep_firing_for keeps it firing.}
        heldSince: {type: string, format: date-time, description: Since when it has been held for heldReason. Only while it is held.}
        heldReason:
          type: string
          description: Why it is held. Later releases may add reasons.
          enum: [not_evaluated, evaluation_failed, partial_response, outage, recording_gap, stale_data, no_scrapes, recovery_query_failed, unread_logs]
    NotifiersResponse:
      type: object
      description: A list of notifiers.
      required: [status, data]
      properties:
        status: {type: string, enum: [success]}
        data: {$ref: '#/components/schemas/NotifiersData'}
    NotifiersData:
      type: object
      description: The notifiers of a response.
      required: [notifiers]
      properties:
        notifiers: {type: array, items: {$ref: '#/components/schemas/NotifierKind'}}
    NotifierKind:
      type: object
      description: The notifiers of one kind of discovery.
      required: [kind, targets]
      properties:
        kind: {type: string, description: Such as static or DNSSD.}
        targets: {type: array, items: {$ref: '#/components/schemas/Notifier'}}
    Notifier:
      type: object
      description: An Alertmanager.
      required: [address, labels, lastError]
      properties:
        address: {type: string, description: 'Its URL, with secrets masked.'}
        labels: {type: object, additionalProperties: {type: string}, description: Its labels after relabeling.}
        lastError: {type: string, description: Empty if the last request succeeded.}
        lastRejection: {type: string, description: Why it recently rejected new alerts.}
        health: {type: string, enum: [ok, err, rejects, discards, unknown], description: 'Only with check. It is ok if a request has succeeded within the last minute.'}
        problem: {type: string, description: Why health is err or rejects.}
    LookupResponse:
      type: object
      description: The result of a lookup.
      required: [status, data]
      properties:
        status: {type: string, enum: [success]}
        warnings: {type: array, items: {type: string}, description: Shard members whose results are missing.}
        data: {type: object, required: [matches], properties: {matches: {type: array, items: {$ref: '#/components/schemas/Match'}}}}
    Match:
      type: object
      description: A rule that a lookup has found.
      required: [group_id, rule_id, group_name, file]
      properties:
        group_id: {type: string}
        rule_id: {type: string}
        group_name: {type: string}
        file: {type: string}
        tenant: {type: string}
        state: {type: string, enum: [pending, firing, inactive], description: The state of the alert. Only with alert_id.}
        episode: {$ref: '#/components/schemas/Episode'}
    Episode:
      type: object
      description: The last episode of an alert that is inactive.
      required: [end, labels, activeAt, firedAt, endedAt]
      properties:
        end: {type: string, enum: [resolved, edited, dropped], description: '`edited`: the edited rule has never returned the alert. `dropped`: the rule has deleted it unresolved for another reason.'}
        labels: {type: object, additionalProperties: {type: string}}
        activeAt: {type: string, format: date-time}
        firedAt: {type: string, format: date-time}
        endedAt: {type: string, format: date-time, description: 'When it resolved, or else when it was last known to fire.'}
        restored: {type: boolean, description: 'The alert was restored after a restart, and may have fired before `firedAt`.'}
    Graph:
      type: object
      description: The recent values of a rule or alert. Times are Unix seconds, and durations are seconds.
      required: [rule_id, name, type, plotted, for, keep_firing_for, start, end, now, step, of_one_alert, thresholds, values, condition, periods]
      properties:
        rule_id: {type: string}
        name: {type: string}
        type: {type: string, enum: [alerting, recording]}
        plotted: {type: string, description: The expression whose values are plotted.}
        for: {type: number}
        keep_firing_for: {type: number}
        start: {type: number}
        end: {type: number, description: The time of the last step.}
        now: {type: number, description: 'The end of the range, and the time of `latest`, `total` and `matching_now`.'}
        of_one_alert: {type: boolean, description: False for a rule.}
        depends_on_range: {type: boolean, description: 'Present and true if the rule has a function that works on the whole range of a query, such as running_sum.'}
        has_filter: {type: boolean, description: 'Present and true if the plotted expression drops series, as `count(up == 0)` does.'}
        series_labels: {type: object, additionalProperties: {type: string}, description: 'For an alert, the labels of its series in the result of the rule. `values` may also have series with further labels.'}
        has_other_conditions: {type: boolean, description: 'Present and true if the result also depends on a part of the expression that is neither plotted nor a threshold or limit.'}
        step: {type: number}
        recovery_threshold: {type: number, description: 'If the rule has one. In `condition`, it replaces the first threshold.'}
        firing_since: {type: number, description: For a firing alert of a rule with a recovery threshold.}
        thresholds: {type: array, items: {$ref: '#/components/schemas/Threshold'}, description: The constants that the rule compares with.}
        values: {$ref: '#/components/schemas/GraphResult', description: The values of the plotted expression.}
        condition: {$ref: '#/components/schemas/GraphResult', description: The points at which the whole expression had a result.}
        latest: {$ref: '#/components/schemas/GraphResult', description: The present values of the plotted series. It is missing if that query has failed.}
        peaks: {type: string, enum: [highest, lowest, extreme, missing, sampled], description: 'Only if the rule is also evaluated between two steps. Each point is then the highest or lowest value of the step before it. `extreme`: it is either, because the rule fires on both sides. `missing`: that query has failed, and the points are the values at the steps. `sampled`: the rule has a `limit`, so the points of both sides are the values at the steps.'}
        latest_peak: {$ref: '#/components/schemas/GraphResult', description: The same extreme value for the time from `end` to `now`.}
        limit: {type: object, required: [op, expression], properties: {op: {type: string}, expression: {type: string}}, description: What the rule compares with if that is no constant.}
        limits: {$ref: '#/components/schemas/GraphResult', description: 'The values of that expression, under the labels of the plotted series.'}
        latest_limits: {$ref: '#/components/schemas/GraphResult', description: The same at `now`.}
        periods: {type: array, items: {$ref: '#/components/schemas/Period'}, description: 'When an alert was pending or firing, by the alerts in memory and by the series ALERTS.'}
        has_alerts_series: {type: boolean, description: Whether ALERTS has samples in the range. It is missing if ALERTS could not be read.}
        matching_now: {type: number, description: 'The number of series that meet the condition now, under the same conditions as `matching`.'}
        total: {type: number, description: 'The present number of series of the plotted expression. Only for a rule with at least 12 series, and only if the datasource counts them in time.'}
        matching: {$ref: '#/components/schemas/Series', description: 'The number of series that meet the condition at each step. A step without a point has none. Only for an alerting rule, under the same conditions as `total`.'}
    Period:
      type: object
      description: A time in which an alert was pending or firing, rounded outwards to whole steps.
      required: [state, from, to]
      properties:
        state: {type: string, enum: [pending, firing]}
        from: {type: number}
        to: {type: number}
    Threshold:
      type: object
      description: A comparison with a constant.
      required: [op, value]
      properties:
        op: {type: string}
        value: {type: number}
    GraphResult:
      type: object
      description: The result of a range query.
      required: [series, limited, partial]
      properties:
        series: {type: array, items: {$ref: '#/components/schemas/Series'}}
        limited: {type: boolean, description: Whether there may be more series.}
        partial: {type: boolean, description: Whether the datasource's response was partial.}
    Series:
      type: object
      description: One series of a graph.
      required: [labels, points]
      properties:
        labels: {type: object, additionalProperties: {type: string}}
        points: {type: array, items: {type: array, items: {type: [number, 'null']}}, description: Pairs of time and value. NaN and infinite values are null.}
        infinities: {type: array, items: {type: array, items: {type: number}}, description: 'The time and the sign (1 or -1) of each infinite value, if there is one.'}
    FindingsResponse:
      type: object
      description: A list of lint findings.
      required: [status, data]
      properties:
        status: {type: string, enum: [success]}
        data: {$ref: '#/components/schemas/FindingsData'}
    FindingsData:
      type: object
      description: The findings of a response.
      required: [findings, omitted]
      properties:
        findings: {type: array, items: {$ref: '#/components/schemas/Finding'}}
        omitted: {type: integer, description: Findings beyond the limit.}
    Finding:
      type: object
      description: A problem in a rule.
      required: [group_id, rule_id, line, check, severity, message, field, begin, end]
      properties:
        group_id: {type: string}
        rule_id: {type: string}
        line: {type: integer, description: First line of the rule in its file.}
        check: {type: string, description: Name of the check.}
        severity: {type: string, enum: [error, warning, info]}
        message: {type: string}
        advice: {type: string}
        field: {type: string, enum: [expr, name, label, annotation], description: The part of the rule.}
        key: {type: string, description: Name of the label or annotation.}
        begin: {type: integer, description: Byte offset in that part's text.}
        end: {type: integer, description: Offset after the span; equal to begin if the whole text is meant.}
