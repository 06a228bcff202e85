-- The monolith keeps its legacy table and column names.
ALTER TABLE listings RENAME TO marketplace_listings;
ALTER TABLE categories RENAME TO marketplace_categories;
ALTER TABLE listing_images RENAME COLUMN is_primary TO is_main;
CREATE TABLE create_intents (
  key uuid PRIMARY KEY,
  user_id bigint NOT NULL,
  content_digest text NOT NULL,
  state text NOT NULL DEFAULT 'open' CHECK (state IN ('open', 'sent', 'done')),
  listing_id bigint,
  created_at timestamptz NOT NULL DEFAULT now()
);
