CREATE TABLE inference_fact (
  inference_id uuid PRIMARY KEY,
  "timestamp" timestamptz NOT NULL,
  model_name text NOT NULL,
  input_tokens integer NOT NULL,
  output_tokens integer NOT NULL,
  total_tokens integer GENERATED ALWAYS AS (input_tokens + output_tokens) STORED,
  response_time_ms integer NOT NULL,
  is_success boolean NOT NULL,
  status_code integer NOT NULL,
  project_id uuid NOT NULL,
  endpoint_id uuid NOT NULL,
  model_id uuid NOT NULL
);
CREATE INDEX ON inference_fact (project_id, "timestamp");

GRANT UPDATE ON inference_fact TO acceptance_fault;   -- enough to lock it
