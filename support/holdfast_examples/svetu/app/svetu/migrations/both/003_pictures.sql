CREATE TABLE listing_images (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  listing_id bigint NOT NULL,
  url text NOT NULL,
  thumbnail_url text,
  display_order integer NOT NULL,
  is_primary boolean NOT NULL DEFAULT false
);
CREATE INDEX ON listing_images (listing_id);
CREATE UNIQUE INDEX ON listing_images (listing_id) WHERE is_primary;
