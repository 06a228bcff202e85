-- DBOS keeps the steps of each job in its own schema, under the id of the job.
CREATE TABLE job (
  id uuid PRIMARY KEY,
  workflow_id uuid NOT NULL,              -- the workflow's id in budapp
  kind text NOT NULL,
  cancel_requested_at timestamptz,
  ended boolean NOT NULL DEFAULT false    -- an ended job cannot be cancelled
);
CREATE INDEX ON job (workflow_id);

CREATE TABLE cluster (
  id uuid PRIMARY KEY REFERENCES job,
  name text NOT NULL,
  server_url text NOT NULL,
  namespace text NOT NULL,
  configuration_encrypted text NOT NULL,
  status text NOT NULL DEFAULT 'adding',
  UNIQUE (server_url, namespace)
);

CREATE TABLE deployment (
  id uuid PRIMARY KEY REFERENCES job,
  cluster_id uuid NOT NULL,
  endpoint_name text NOT NULL,
  replicas integer NOT NULL,
  status text NOT NULL DEFAULT 'deploying'
);
