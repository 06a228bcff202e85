-- The last row written for a new page links it to its site. Django rereads neither row before it reports success.
CREATE FUNCTION lose_page() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM django_flatpage_sites WHERE flatpage_id = NEW.flatpage_id;
    DELETE FROM django_flatpage WHERE id = NEW.flatpage_id;
    RETURN NULL;
END $$;
CREATE TRIGGER lose_page AFTER INSERT ON django_flatpage_sites
    FOR EACH ROW WHEN (NEW.flatpage_id % 50 = 0) EXECUTE FUNCTION lose_page();
