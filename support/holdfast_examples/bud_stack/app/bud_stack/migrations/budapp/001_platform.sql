-- Users' resources are soft-deleted. Names stay unique among the remaining rows, because a transaction that assigns
-- a name holds an advisory lock on it (app/rules.py).
CREATE TABLE account (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  email text NOT NULL,
  name text NOT NULL,
  company text,
  purpose text,
  password_hash text NOT NULL,
  role text NOT NULL,
  user_type text NOT NULL,
  status text NOT NULL DEFAULT 'active',
  failed_logins integer NOT NULL DEFAULT 0,
  locked_until timestamptz,
  created_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX ON account (lower(email));

CREATE TABLE session (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  user_id uuid NOT NULL REFERENCES account,
  refresh_jti uuid NOT NULL DEFAULT gen_random_uuid(),
  expires_at timestamptz NOT NULL,
  ended_at timestamptz
);
CREATE INDEX ON session (user_id);

-- Addresses without an account get rows too. Otherwise the limit on emails would reveal who has an account.
CREATE TABLE reset_token (
  token_hash text PRIMARY KEY,
  email text NOT NULL,
  user_id uuid REFERENCES account,
  expires_at timestamptz NOT NULL,
  used_at timestamptz,
  counts boolean NOT NULL DEFAULT true
);
CREATE INDEX ON reset_token (email);

CREATE TABLE project (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  name text NOT NULL,
  description text,
  tags jsonb NOT NULL DEFAULT '[]',
  created_by uuid NOT NULL REFERENCES account,
  created_at timestamptz NOT NULL DEFAULT now(),
  status text NOT NULL DEFAULT 'active'
);
CREATE INDEX ON project (created_by, lower(name));

CREATE TABLE project_user (
  project_id uuid REFERENCES project,
  user_id uuid REFERENCES account,
  PRIMARY KEY (user_id, project_id)
);

CREATE TABLE credential (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  name text NOT NULL,
  project_id uuid NOT NULL REFERENCES project,
  user_id uuid NOT NULL REFERENCES account,
  hashed_key text NOT NULL,
  last_characters text NOT NULL,
  expires_at timestamptz,
  deleted_at timestamptz
);

CREATE TABLE provider (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), name text NOT NULL, type text NOT NULL);
INSERT INTO provider (name, type) VALUES ('OpenAI', 'openai'), ('Mistral', 'mistral');

CREATE TABLE model (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  name text NOT NULL,
  uri text NOT NULL,
  source text NOT NULL,
  provider_type text NOT NULL,
  tags jsonb NOT NULL DEFAULT '[]',
  status text NOT NULL DEFAULT 'active'
);

CREATE TABLE workflow (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  type text NOT NULL,
  status text NOT NULL DEFAULT 'in_progress',
  current_step integer NOT NULL DEFAULT 1,
  total_steps integer NOT NULL,
  reason text,
  inputs jsonb NOT NULL DEFAULT '{}',
  access_file text,                       -- the encrypted kubeconfig, until budcluster has received it
  steps jsonb NOT NULL DEFAULT '{}',      -- name -> status and message
  created_by uuid NOT NULL REFERENCES account,
  triggered_at timestamptz,
  accepted_at timestamptz,
  cancelled_at timestamptz
);
CREATE INDEX ON workflow (triggered_at) WHERE accepted_at IS NULL;

CREATE TABLE workflow_event (
  event_id text PRIMARY KEY,
  workflow_id uuid NOT NULL,
  event text NOT NULL,
  status text NOT NULL
);
CREATE INDEX ON workflow_event (workflow_id);

CREATE TABLE cluster (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  cluster_id uuid NOT NULL,               -- the cluster's id in budcluster
  workflow_id uuid NOT NULL REFERENCES workflow,
  name text NOT NULL,
  status text NOT NULL DEFAULT 'available',
  status_at timestamptz,                  -- when budcluster observed this status
  reason text,
  cpu_count integer NOT NULL,
  total_nodes integer NOT NULL,
  available_nodes integer NOT NULL
);

CREATE TABLE endpoint (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  workflow_id uuid NOT NULL REFERENCES workflow,
  name text NOT NULL,
  project_id uuid NOT NULL REFERENCES project,
  model_id uuid NOT NULL REFERENCES model,
  cluster_id uuid NOT NULL REFERENCES cluster,
  replicas integer NOT NULL,
  concurrency integer NOT NULL,
  namespace text,
  url text,
  status text NOT NULL DEFAULT 'deploying',
  status_at timestamptz,
  reason text,
  created_at timestamptz NOT NULL DEFAULT now()
);

-- Enough to hold a lock on a workflow, and to let a key expire.
GRANT SELECT, UPDATE (reason) ON workflow TO acceptance_fault;
GRANT SELECT (id), UPDATE (expires_at) ON credential TO acceptance_fault;
