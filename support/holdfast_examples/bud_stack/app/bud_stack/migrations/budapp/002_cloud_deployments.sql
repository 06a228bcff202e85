-- A deployed cloud model runs in no cluster. It needs an operator's credential for its provider.
ALTER TABLE endpoint ALTER cluster_id DROP NOT NULL;

CREATE TABLE proprietary_credential (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  name text NOT NULL,
  type text NOT NULL,
  encrypted_values text NOT NULL
);

-- The accounts, under the names that the published platform gives them.
CREATE VIEW "user" AS SELECT id, email, name, role, user_type, status, password_hash AS password FROM account;
CREATE VIEW project_user_association AS SELECT project_id, user_id FROM project_user;
