CREATE TABLE listing_attributes (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  listing_id bigint NOT NULL REFERENCES listings ON DELETE CASCADE,
  attribute_key text NOT NULL,
  attribute_value text NOT NULL,
  UNIQUE (listing_id, attribute_key)
);
ALTER TABLE listing_images ADD FOREIGN KEY (listing_id) REFERENCES listings ON DELETE CASCADE;
ALTER TABLE listings ADD FOREIGN KEY (category_id) REFERENCES categories ON DELETE RESTRICT;
